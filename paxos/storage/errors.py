"""Errors of a state directory. Each message says what is wrong, where, and what to do.

The messages end up in log events, so their wording is frozen. :func:`advised` rewords
them for display.
"""

from typing import Final

_FORMAT_ANEW: Final = "to have it back, format all nodes of the cluster anew, together"
STAY_DOWN: Final = (
    "Leave this node down and keep the directory as it is: an acceptor that forgets a promise "
    f"can let two values be chosen. A majority of the others goes on without it; {_FORMAT_ANEW}"
)
SEE_TO_IT: Final = (
    "see to the disk (full? failing? read-only?), then start the node again: it goes on from "
    "what is durable"
)


def advised(error: Exception) -> str:
    """Return an error's message as it is shown to the user of a real disk."""
    return str(error).replace(_FORMAT_ANEW, "the command recover brings it back, without a vote")


class StorageError(Exception):
    """An unusable state directory. The message starts with the directory's name."""


class NotFormatted(StorageError):
    """The directory holds no state: it was never formatted, or its contents were lost."""


class NotCommitted(NotFormatted):
    """The directory is only prepared: formatting the cluster was started but not finished."""


class NotEmpty(StorageError):
    """The directory to be formatted is not empty."""


class ForeignDirectory(StorageError):
    """The directory belongs to another cluster, another node or another list of members."""


class Unsupported(StorageError):
    """A valid record has a version or kind that this program does not know."""


class Damaged(StorageError):
    """Damage that a crash cannot cause. The directory is left unchanged and is not repaired."""


class StrayFile(Damaged):
    """A file name resembles a segment's: an editor's backup, or a renamed newest segment."""


class StorageFailed(StorageError):
    """The directory could not be read, written or synced. Never retry.

    After a failed sync the kernel may drop the dirty pages or mark them clean, so a
    second sync can succeed without writing anything.
    """
