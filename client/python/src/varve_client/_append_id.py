"""The idempotency key of an append."""

from dataclasses import dataclass
from uuid import UUID


@dataclass(frozen=True)
class AppendId:
    """Identifies an append across its retries. Store both fields, and pass them unchanged with every attempt."""

    id: UUID
    #: A head that was known before the first attempt.
    known_position: int
