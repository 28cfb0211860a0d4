"""What the client has learned of a log."""

from uuid import UUID

from .._errors import LogIdentityMismatchError


class LogState:
    def __init__(self, name: str, identity: UUID | None = None) -> None:
        self.name = name
        #: The identity that responses must have; empty accepts the first.
        self.identity = identity.bytes if identity else b""
        #: The newest head in any response.
        self.head: int | None = None

    def differs(self, identity: bytes) -> bool:
        return identity != self.identity and bool(identity and self.identity)

    def learn(self, identity: bytes, head: int) -> None:
        if self.differs(identity):
            raise mismatch(self.identity, identity)
        self.identity = self.identity or identity
        self.head = max(head, self.head or 0)


def mismatch(expected: bytes, found: bytes) -> LogIdentityMismatchError:
    return LogIdentityMismatchError(f"expected log identity {UUID(bytes=expected)}, found {UUID(bytes=found)}")
