"""What the client has learned of a log."""

from dataclasses import dataclass
from uuid import UUID

from .._errors import LogIdentityMismatchError


@dataclass
class _Known:
    identity: bytes = b""
    head: int | None = None


class LogState:
    def __init__(self, name: str, identity: UUID | None = None) -> None:
        self.name = name
        self._known = _Known(identity.bytes if identity else b"")
        self._origin: LogState | None = None

    @property
    def identity(self) -> bytes:
        """The identity that responses must have; empty accepts the first."""
        return self._known.identity

    @property
    def head(self) -> int | None:
        """The newest head in any response."""
        return self._known.head

    @property
    def origin(self) -> "LogState":
        """The handle's own state, of which this may be a pinned view."""
        return self._origin or self

    @property
    def is_forgotten(self) -> bool:
        """Whether the handle has forgotten its log since this view was pinned."""
        return self._known is not self.origin._known

    def forget(self) -> None:
        self._known = _Known()

    def pinned(self) -> "LogState":
        """A view that `forget` does not affect, so that a series of calls cannot mix a log with its restored copy."""
        view = LogState(self.name)
        view._known, view._origin = self._known, self.origin
        return view

    def differs(self, identity: bytes) -> bool:
        return identity != self.identity and bool(identity and self.identity)

    def learn(self, identity: bytes, head: int) -> None:
        if self.differs(identity):
            raise mismatch(self.identity, identity)
        self._known.identity = self.identity or identity
        self._known.head = max(head, self.head or 0)


def mismatch(expected: bytes, found: bytes) -> LogIdentityMismatchError:
    return LogIdentityMismatchError(f"expected log identity {UUID(bytes=expected)}, found {UUID(bytes=found)}")
