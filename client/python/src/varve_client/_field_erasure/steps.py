"""Keeps the steps of one field erasure for each set of fields, and sums up their reports."""

from collections import Counter
from collections.abc import AsyncGenerator, Awaitable, Callable, Mapping
from contextlib import aclosing
from dataclasses import dataclass
from typing import Any, NamedTuple

from .._erasure import MAX_PASSES, TIMER_SET, TIMERS, Erasure, ErasureReport, keeps_growing
from .._events import Event
from .._log_base import LogBase
from .._protocol import pb, rpc


@dataclass(frozen=True, kw_only=True)
class FieldErasureReport(ErasureReport):
    """The result of a field erasure or its dry run. `events` counts those that were changed."""

    #: How many records of finished timers were erased whole, because they had such a field.
    timer_records: int
    #: How many of the changed events had each field, by names such as `data/name`, `metadata/ip` and `tags/email`.
    matches: Mapping[str, int]


class Fields(NamedTuple):
    data: tuple[str, ...]
    metadata: tuple[str, ...] = ()
    tag_names: tuple[str, ...] = ()

    def names(self) -> list[str]:
        prefixes = ("data", "metadata", "tags/")
        return [prefix + name for prefix, names in zip(prefixes, self, strict=True) for name in names]


class FieldSteps:
    def __init__(self, log: LogBase, template: pb.EraseRequest, timeout: float | None) -> None:
        self.log, self.timeout, self._template = log, timeout, template
        #: Where the current pass begins.
        self.from_position = 1
        #: How many events were changed so far.
        self.events = 0
        self._matches: Counter[str] = Counter()
        self._by_fields: dict[Fields, _Erasure] = {}

    async def check(self, fields: Fields, positions: list[int]) -> None:
        """Reports a missing right, format level or reason, or an invalid pointer or position, before any change."""
        await FieldSteps(self.log, self._template, self.timeout).of(fields).check(positions)

    def of(self, fields: Fields) -> Erasure:
        if fields not in self._by_fields:
            self._by_fields[fields] = _Erasure(self, fields)
            self._matches.update(dict.fromkeys(fields.names(), 0))
        return self._by_fields[fields]

    async def run(self, scan: Callable[[], Awaitable[None]]) -> FieldErasureReport:
        """Scans the events that were appended meanwhile, until that changes none."""
        for _ in range(MAX_PASSES):
            before, head = self.events, await self.log.head(timeout=self.timeout)
            await scan()
            await self.flush()
            if self._template.dry_run or self.events == before:
                return self._report()
            self.from_position = head + 1
        raise keeps_growing(f"{self.events} events are changed")

    async def flush(self) -> None:
        for erasure in self._by_fields.values():
            await erasure.flush()

    async def send(self, fields: Fields, step: pb.EraseRequest) -> pb.EraseResponse:
        request = pb.EraseFieldsRequest(
            log=self.log.name,
            log_identity=self.log._state.identity,
            positions=step.positions,
            fields=pb.ErasedFields(data=fields.data, metadata=fields.metadata, tag_names=fields.tag_names),
            reason=self._template.reason,
            by=self._template.by,
            dry_run=step.dry_run,
            may_match_expired=step.may_match_expired,
        )
        response = await self.log._cluster.call(rpc.EraseFields, request, self.timeout)
        # A dry run precedes each step.
        if step.dry_run:
            self.events += len(response.positions)
            self._matches.update(dict(zip(fields.names(), response.matches, strict=False)))
        return response.summary

    def _report(self) -> FieldErasureReport:
        reports = [erasure.report() for erasure in self._by_fields.values()]
        return FieldErasureReport(
            self.events,
            "none" if all(one.expired == "none" for one in reports) else "unidentified",
            sorted({name for one in reports for name in one.blocked_groups}),
            sorted({name for one in reports for name in one.related_logs}),
            unindexable=sum(one.unindexable for one in reports),
            timer_records=sum(one.events for one in reports) - self.events,
            matches=dict(self._matches),
        )


class _Erasure(Erasure):
    """Adds only the selected events and timers: neither the older events of keys, nor whole sources."""

    def __init__(self, steps: FieldSteps, fields: Fields) -> None:
        super().__init__(steps.log, steps._template, steps.timeout)
        self._steps, self._fields = steps, fields

    async def scan_positions(self, positions: list[int]) -> None:
        await super().scan_positions([one for one in positions if one >= self._steps.from_position])

    async def _add_fired_timer(self, fired: Event) -> None:
        """Only the record that has set the timer has fields."""
        async with aclosing(self._read(source=fired.source, from_position=fired.position, backward=True)) as records:
            async for record in records:
                if record.key == fired.key:
                    return await self.add(record.position, len(record.data))

    async def _add_whole_source(self, source: str) -> None:
        self.note_expired()

    async def _add_older(
        self, source: str, newest: dict[str, int], selected: Callable[[Event], Awaitable[bool]]
    ) -> None:
        pass

    async def _read(self, **selection: Any) -> AsyncGenerator[Event, None]:
        of_timers = selection.get("source", "").startswith(TIMERS)
        async for event in super()._read(**{"from_position": self._steps.from_position} | selection):
            if not of_timers or event.is_missing or event.type == TIMER_SET:
                yield event

    async def _call(self, request: pb.EraseRequest) -> pb.EraseResponse:
        return await self._steps.send(self._fields, request)
