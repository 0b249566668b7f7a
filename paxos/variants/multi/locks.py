"""Mistakes in leases and watches. Every slot still has one value."""

from typing import ClassVar, Final, override

from paxos.multi_protocol.commands import Command
from paxos.multi_protocol.kv.keys import Keys, Lease
from paxos.multi_protocol.kv.lease_clock import LeaseClock
from paxos.multi_protocol.kv.watches import Watch
from paxos.multi_protocol.learner import Learner
from paxos.multi_protocol.replica import Replica
from paxos.multi_protocol.store import Store
from paxos.variants.multi.variant import MultiVariant


class _StoreWithoutStamps(Store):
    @override
    def was_renewed(self, lease: Lease, expire: Command) -> bool:
        # The bug: an `expire` ends the lease, whichever renewal its node had seen last.
        return False


class _LearnerWithoutStamps(Learner):
    store_class: ClassVar[type[Store]] = _StoreWithoutStamps


class _ExpireIgnoresRenewal(Replica):
    learner_class: ClassVar[type[Learner]] = _LearnerWithoutStamps


EXPIRE_IGNORES_RENEWAL: Final = MultiVariant(
    "expire-ignores-renewal",
    "An expiry ends a lease even if it was renewed meanwhile",
    "A node that was cut off has missed the renewals. When it returns, it ends a lease whose "
    "client still relies on it.",
    _ExpireIgnoresRenewal,
)


class _LocalExpiry(LeaseClock):
    @override
    def expire(self, commands: list[Command]) -> None:
        # The bug: each node deletes the keys by its own timer, at a different point of the log.
        for command in commands:
            self.learner.store.run(command)


class _ExpireWithoutLog(Replica):
    lease_clock_class: ClassVar[type[LeaseClock]] = _LocalExpiry


EXPIRE_WITHOUT_LOG: Final = MultiVariant(
    "expire-without-log",
    "Each node expires leases by its own timer",
    "The nodes apply the same slots to different stores, so one finds a lock free while another "
    "finds it held.",
    _ExpireWithoutLog,
)


class _SkippingWatch(Watch):
    @override
    def has_missed_nothing(self, keys: Keys) -> bool:
        # The bug: a watch goes on with the oldest change that the node still has.
        return True


class _WatchSkipsGap(Replica):
    watch_class: ClassVar[type[Watch]] = _SkippingWatch


WATCH_SKIPS_GAP: Final = MultiVariant(
    "watch-skips-gap",
    "A watch goes on after its node has skipped some changes",
    "A snapshot holds the keys but not their changes. The client is not told that it has missed "
    "some, and keeps an outdated copy.",
    _WatchSkipsGap,
)

LOCK_VARIANTS: Final = (EXPIRE_IGNORES_RENEWAL, EXPIRE_WITHOUT_LOG, WATCH_SKIPS_GAP)
