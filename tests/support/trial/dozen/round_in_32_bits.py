"""Wrong: it stores only the low 32 bits of the promised round."""

from _base import Acceptor, serve


class _RoundIn32Bits(Acceptor):
    def save(self, instance, state):
        (round_, node), pair = state
        super().save(instance, ((round_ & 0xFFFF_FFFF, node), pair))


serve(_RoundIn32Bits())
