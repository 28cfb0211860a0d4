"""One append, from its call to its result."""

import asyncio
import os
from uuid import UUID

from .._append_id import AppendId
from .._errors import (
    DeadlineExceededError,
    FateUnknownError,
    OutcomeUnknownError,
    OverloadedError,
    UnavailableError,
    VarveError,
)
from .._protocol import pb

# The most of an append's time that is left for the node's response to arrive in.
_MAX_MARGIN = 0.25


def _new_id(known_position: int) -> bytes:
    """A UUID of version 8 that begins with the known position, which nodes deduplicate cheaply."""
    random = int.from_bytes(os.urandom(10), "big") & ~(0xF000_C000 << 48) | 0x8000_8000 << 48
    return (known_position % 2**48 << 80 | random).to_bytes(16, "big")


class PendingAppend:
    """Once an attempt may have committed, it never fails with an error that means "not appended"."""

    def __init__(self, append: pb.Append, deadline: float, log_identity: bytes = b"") -> None:
        self.append = append
        #: That of the log for which the conditions were made.
        self.log_identity = log_identity
        self.size: int = append.ByteSize()
        self.deadline = deadline
        #: The response, which is appended or a conflict.
        self.result: asyncio.Future[pb.AppendStreamResponse] = asyncio.get_running_loop().create_future()
        self.last_failure: VarveError | None = None
        #: When the response to the last attempt is due.
        self.response_due = deadline
        self._has_id = self._callers_id = append.HasField("append_id")
        self._attempts_in_doubt = 0

    def attempt(self, known_position: int, now: float, min_deadline: float) -> int:
        """Begins an attempt, and returns how many milliseconds the node may take."""
        if not self._has_id:
            self._has_id = True
            self.append.append_id.id = _new_id(known_position)
            self.append.append_id.known_position = known_position
        self._attempts_in_doubt += 1
        self.response_due = max(self.deadline, min_deadline)
        # The node gives up first, so that its response, which may be definite, arrives in time.
        left = self.response_due - now
        return max(1, int(1000 * (left - min(_MAX_MARGIN, left / 10))))

    def rejected(self, error: VarveError) -> None:
        """A node has responded to the last attempt with an error."""
        self.last_failure = error
        if error.code not in ("OUTCOME_UNKNOWN", "INTERNAL"):
            self._attempts_in_doubt -= 1

    def drop_id(self) -> bool:
        """Lets the next attempt take a new id, unless something may have committed under this one."""
        self._has_id = self._callers_id or self._attempts_in_doubt > 0
        return not self._has_id

    def fail(self, cause: VarveError) -> None:
        if self.result.done():
            return
        if self._attempts_in_doubt == 0 or isinstance(cause, FateUnknownError):
            self.result.set_exception(cause)
            return
        append_id = AppendId(UUID(bytes=self.append.append_id.id), self.append.append_id.known_position)
        # A node speaks only of the attempt that it saw.
        why = str(cause).replace("; nothing was appended", "")
        error = OutcomeUnknownError(f"the append {append_id.id} may have committed: {why}")
        error.append_id, error.__cause__ = append_id, cause
        self.result.set_exception(error)

    def expire(self, connect_failure: VarveError | None) -> None:
        cause = self.last_failure or connect_failure
        if cause is None:
            self.fail(DeadlineExceededError("no response within the timeout"))
        elif isinstance(cause, OverloadedError):
            self.fail(cause)
        else:
            self.fail(UnavailableError(f"no success within the timeout: {cause}"))
