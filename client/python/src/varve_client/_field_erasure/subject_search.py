"""Finds the marked events of some subjects, in bounded memory. It uses no tags, because older events may lack them."""

from collections import defaultdict
from collections.abc import AsyncIterator, Callable, Sequence
from dataclasses import dataclass, replace

from .._erasure import TIMER_SET, TIMERS, timer_sources
from .._errors import PermissionDeniedError
from .._events import Event
from .._filters import Filter
from .._indexes import IndexStatus
from .._protocol import pb
from .._waiting import resolve
from .marked_events import MarkedEvents, Role, pointer_to, roles_of
from .steps import FieldSteps

_MAX_FILTER_TYPES = 64
_EVENTS_PER_REPORT = 4096


@dataclass(frozen=True)
class FieldErasureProgress:
    """How far a field erasure has come."""

    #: How many events it has read.
    scanned: int
    #: How many it has changed, or in a dry run would change.
    events: int


class SubjectSearch:
    def __init__(
        self, marked: MarkedEvents, steps: FieldSteps, on_progress: Callable[[FieldErasureProgress], object] | None
    ) -> None:
        self._marked, self._steps, self._on_progress = marked, steps, on_progress
        self._scanned = 0

    async def scan(self) -> None:
        await self._scan_timers()
        # A pending timer fails the erasure before any event is changed.
        await self._steps.flush()
        for lookup, names in (await self._plan()).items():
            for start in range(0, len(names), _MAX_FILTER_TYPES):
                types = names[start : start + _MAX_FILTER_TYPES]
                if not lookup:
                    await self._add(Filter(types=types), None)
                    continue
                role, index = lookup
                for subject in self._marked.subjects:
                    own = Filter(types=types, fields={index: subject}) if index else Filter(types=types, source=subject)
                    await self._add(own, (role, subject))
        await self._steps.flush()
        await self._report_progress()

    async def _scan_timers(self) -> None:
        filters = [Filter(types=[TIMER_SET])]
        if all(roles_of(declared) == {None} for declared in self._marked.types):
            sources = (source for subject in self._marked.subjects for source in timer_sources(subject))
            filters = [Filter(types=[TIMER_SET], source=source) for source in sources]
        for filter in filters:
            async for record in self._read(filter):
                if record.source.startswith(TIMERS) and (match := self._marked.match(_event_of_timer(record))):
                    await self._steps.of(match.fields).add(record.position, len(record.data))

    async def _plan(self) -> dict[tuple[Role, str | None] | None, list[str]]:
        """The names of the types, by a role and its index. Those under None are scanned."""
        indexes: Sequence[IndexStatus]
        try:
            indexes = await self._steps.log.indexes.list(timeout=self._steps.timeout)
        except PermissionDeniedError:
            indexes = []
        plan: dict[tuple[Role, str | None] | None, list[str]] = defaultdict(list)
        for declared in self._marked.types:
            lookups = [(role, role and _index_for(indexes, role, declared.names)) for role in roles_of(declared)]
            if all(role is None or index for role, index in lookups):
                for lookup in lookups:
                    plan[lookup] += declared.names
            else:
                plan[None] += declared.names
        return plan

    async def _add(self, filter: Filter, found_by: tuple[Role, str] | None) -> None:
        async for event in self._read(filter):
            # Several lookups can find one event, which must count once.
            if (match := self._marked.match(event)) and found_by in (None, match.found_by):
                await self._steps.of(match.fields).add(event.position, len(event.data))

    async def _read(self, filter: Filter) -> AsyncIterator[Event]:
        steps = self._steps
        events = steps.log.read(
            filter=filter, from_position=steps.from_position, tell_missing=True, timeout=steps.timeout
        )
        async with events:
            async for event in events:
                if event.is_missing:
                    steps.of(self._marked.any_field).note_expired()
                    continue
                yield event
                self._scanned += 1
                if self._scanned % _EVENTS_PER_REPORT == 0:
                    await self._report_progress()

    async def _report_progress(self) -> None:
        if self._on_progress:
            await resolve(self._on_progress(FieldErasureProgress(self._scanned, self._steps.events)))


def _index_for(indexes: Sequence[IndexStatus], key: str, names: list[str]) -> str | None:
    for index in indexes:
        fields = [field for field in index.definition.fields if field.data == pointer_to(key)]
        covers = all(any(not field.types or name in field.types for field in fields) for name in names)
        # An event that the index cannot read may be the subject's.
        if covers and index.state == "ready" and not index.unindexable_events:
            return index.definition.name
    return None


def _event_of_timer(record: Event) -> Event:
    """The event that a timer would append, at the position of its record."""
    event = pb.NewEvent.FromString(record.data)
    return replace(
        record,
        source=event.timer.source,
        type=event.type,
        data=event.data,
        metadata=event.metadata,
        content_type=event.content_type,
    )
