"""The idempotency key of an append."""

from dataclasses import KW_ONLY, dataclass
from uuid import UUID


@dataclass(frozen=True)
class AppendId:
    """Identifies an append across its retries. Store its fields, and pass them unchanged with every attempt."""

    #: Unique to this append.
    id: UUID
    #: A head that was known before the first attempt.
    known_position: int
    _: KW_ONLY
    #: The W3C trace context that every attempt adds to its events' metadata.
    traceparent: str | None = None
