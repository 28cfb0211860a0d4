"""Reads the earliest events of parked sources, and merges them in log order."""

import asyncio
import math
from collections.abc import Sequence
from dataclasses import dataclass, replace

from .._errors import EventsGoneError
from .._events import Event
from .._log import AsyncLog
from .._protocol import pb
from .tables import ParkedSource

#: The most events in one transaction.
MAX_BATCH = 500
# Per transaction. Each needs a read of its own.
_MAX_SOURCES = 50


@dataclass(frozen=True, eq=False)
class Page:
    """The next events of a parked source."""

    parked: ParkedSource
    events: Sequence[Event]
    #: The source has no other unapplied event up to this position.
    seen_up_to: int
    #: Set if its next events have expired.
    gone: EventsGoneError | None = None

    def row_after(self, applied: int) -> ParkedSource:
        """The source's row once the first events are applied."""
        version = self.events[applied - 1].version + 1 if applied else self.parked.version
        position = self.events[applied].position if applied < len(self.events) else self.seen_up_to + 1
        return replace(self.parked, version=version, position=max(position, self.parked.position))


async def read_parked(
    log: AsyncLog, sources: Sequence[ParkedSource], tell_missing: bool
) -> tuple[list[Page], list[tuple[Event, Page]]]:
    """`sources` are in the order of their positions. Merges their pages as far as no event can be missing."""
    chosen = sources[:_MAX_SOURCES]
    pages = await asyncio.gather(*(_read(log, one, math.ceil(MAX_BATCH / len(chosen)), tell_missing) for one in chosen))
    unread = [one.position - 1 for one in sources[_MAX_SOURCES:]]
    horizon = min([page.seen_up_to for page in pages if not page.gone] + unread, default=0)
    merged = [(event, page) for page in pages for event in page.events if event.position <= horizon]
    return pages, sorted(merged, key=lambda pair: pair[0].position)


async def _read(log: AsyncLog, parked: ParkedSource, limit: int, tell_missing: bool) -> Page:
    request = pb.ReadRequest(from_version=parked.version, limit=limit, tell_missing=tell_missing)
    try:
        events = await (read := log._read(parked.source, None, request, None)).all()
    except EventsGoneError as gone:
        return Page(parked, [], 0, gone)
    return Page(parked, events, events[-1].position if len(events) == limit else read.head or 0)
