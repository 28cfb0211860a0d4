"""Writes a read model's batches to its database, and parks the source of an event that keeps failing."""

from collections import Counter
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any, TypeAlias, cast
from uuid import UUID

from .._errors import (
    EventsGoneError,
    FailedPreconditionError,
    LogMovedError,
    LogNotFoundError,
    deferral_in,
    with_causes,
)
from .._events import MISSING, NOTICE, Event
from .._filters import Filter
from .._log import AsyncLog
from .._logs import AsyncLogs
from .._protocol import pb
from .._read.read import Read
from .._transport.cluster import Cluster, logger
from .._transport.failure import RETRIABLE
from .._values import shortened
from .adoption import adopts
from .attempts import Attempt, Attempts
from .checkpoints import Checkpoint, Checkpoints
from .definition import Definition
from .dispatch import Dispatch, invoke
from .generation import Generation
from .late_handlers import find_passed
from .parked_events import read_parked
from .parked_sources import ParkedSources
from .tables import ParkedSource, Sql, Tables

# Per log. So many failures have a common cause.
_MAX_PARKED = 1000
# Unlike a plain read of the whole log, this has no gaps where system records have expired.
_ALL_BUT_TIMERS = Filter(except_types=["_varve/TimerSet", "_varve/TimerCancelled", "_varve/TimerFired"])

#: Reports a block that takes too long.
Watchdog: TypeAlias = Callable[[], AbstractContextManager[None]]


@dataclass(frozen=True)
class Batch:
    """The selected events after one position, and up to another."""

    #: Its identity is known.
    log: AsyncLog
    events: Sequence[Event]
    after: int
    to: int


@dataclass(frozen=True)
class _Step:
    """A transaction that has locked a log's checkpoint."""

    attempt: Attempt
    stored: int
    #: The log's parked sources by name. Changes are stored.
    parked: dict[str, ParkedSource]
    #: Takes the index of one of the attempt's events, and the version from which its source is held back.
    handle: Callable[[int, int | None], Awaitable[None]]
    errors: dict[str, Exception] = field(default_factory=dict)

    def park(self, row: ParkedSource, error: Exception) -> None:
        """Adds or updates a parked source that has just failed."""
        self.parked[row.source], self.errors[row.source] = replace(row, error=_describe(error)), error


class Applier:
    def __init__(self, cluster: Cluster, definition: Definition, logs_by_name: Callable[[str], AsyncLog]) -> None:
        self.transactions, self.parked = definition.transactions, ParkedSources()
        self.checkpoints = Checkpoints(definition.name, definition.transactions)
        self.generation = Generation(definition)
        self.statements = Tables(self.checkpoints.projection)
        self._cluster, self._definition, self._logs_by_name = cluster, definition, logs_by_name
        self._parks, self._dispatch, self._attempts = definition.park, Dispatch(cluster, definition), Attempts()

    def read(self, log: AsyncLog, after: int, limit: int, allows_gaps: bool = False) -> Read:
        """Reads the selected events; all of them if the limit is 0."""
        tell_missing = allows_gaps or self._definition.on_missing is not None
        request = pb.ReadRequest(from_position=after + 1, limit=limit, tell_missing=tell_missing, tell_erasures=True)
        return log._read(None, self._definition.handlers.filter or _ALL_BUT_TIMERS, request, None)

    async def open(self, watchdog: Watchdog) -> None:
        """Prepares a run. A `VarveError` that is not retriable ends it."""
        definition = self._definition

        async def inspect(connection: Any) -> tuple[bool, int]:
            # In this order, because another instance may adopt the checkpoints in between.
            is_adopting = await adopts(definition, self.statements, sql := self._sql(connection))
            return is_adopting, (await self.statements.registration(sql)).generation

        with watchdog():
            await self.statements.create_if_missing(self.transactions)
            await self.checkpoints.check_transactions()
            is_adopting, generation = await self.transactions.run(inspect)
        # A renamed read model finds its tables filled too.
        if is_adopting or (generation < self.generation.number and definition.on_reset):
            for log in await self._current_logs():
                # The runner reports it if this was its only log.
                with suppress(LogNotFoundError, LogMovedError):
                    await self.generation.check_replay(log.name, self.read(log, 0, 0, allows_gaps=is_adopting))

        async def register(connection: Any) -> tuple[bool, list[str]]:
            on_reset = partial(invoke, definition.on_reset, connection) if definition.on_reset else None
            return await self.generation.register(self.statements, self._sql(connection), on_reset)

        async def settle(connection: Any) -> FailedPreconditionError | None:
            return await self.generation.settle(self.statements, self._sql(connection), late, passed)

        while True:
            with watchdog():
                is_first, late = await self.transactions.run(register)
                checkpoints = await self.checkpoints.load() if late else {}
            if is_first and not definition.on_reset and not definition.idempotent:
                logger.warning(
                    "%s starts from the beginning without on_reset, so any rows that its tables already have count"
                    " twice: empty them in on_reset",
                    definition.description,
                )
            if not late:
                return
            passed = await find_passed(self._logs_by_name, checkpoints, definition.handlers.sources, late)
            with watchdog():
                if refusal := await self.transactions.run(settle):
                    raise refusal

    async def _current_logs(self) -> list[AsyncLog]:
        if (prefix := self._definition.log_prefix) is None:
            return [self._logs_by_name(self._definition.log)]
        return [self._logs_by_name(one.name) async for one in AsyncLogs(self._cluster).list(prefix) if not one.moved_to]

    async def load(self, only: str | None = None) -> dict[str, Checkpoint]:
        """Reads the checkpoints of all logs, or of one, for the run."""
        checkpoints = await self.checkpoints.load(only)
        # Afterwards, so that no checkpoint has passed a source that is parked unnoticed.
        self.parked.replace(await self.transactions.run(lambda own: self.statements.parked(self._sql(own), only)), only)
        return checkpoints

    async def poll(self, deadline: float, only: str | None = None) -> dict[str, Checkpoint]:
        """Reads how far the tables are complete, for an object that does not run."""
        checkpoints = await self.checkpoints.poll(deadline, only)
        for one in [] if self._parks else await self.statements.parked(self.polled(deadline), only):
            if (stored := checkpoints.get(one.log)) and stored.position >= one.position:
                checkpoints[one.log] = stored._replace(position=one.position - 1)
        return checkpoints

    async def has_started(self, deadline: float) -> bool:
        """Whether the stored checkpoints say anything about this object's tables."""
        stored = await self.statements.registration(self.polled(deadline))
        if stored.generation == self.generation.number:
            self.generation.merged(stored)
        return stored.generation >= self.generation.number

    def polled(self, deadline: float) -> Sql:
        return lambda sql: self.transactions.poll(sql, deadline)

    def held_at(self, log: str) -> int | None:
        """The position from which `resume` must apply events below a log's checkpoint, before any batch."""
        return None if self._parks else next((one.position for one in self.parked.pending(log)), None)

    async def apply(self, batch: Batch) -> int:
        """Applies a batch or its first events, and returns the stored checkpoint."""

        def may_park(event: Event, error: Exception) -> bool:
            # A notice's changed events cannot be read during an outage, which is no fault of its source.
            is_outage = event.type == NOTICE and isinstance(error, RETRIABLE)
            return self._parks and not event.is_missing and not deferral_in(error) and not is_outage

        transact = partial(self._locked, batch.log, partial(self._in_order, batch))
        return await self._attempts.commit_leading(batch.events, may_park, transact)

    async def _in_order(self, batch: Batch, step: _Step) -> int:
        events = step.attempt.events
        to = events[-1].position if len(events) < len(batch.events) else batch.to
        # The database has lost transactions, or another instance is ahead, or has parked a source that must come first.
        if not batch.after <= step.stored < to or (step.parked and not self._parks):
            return step.stored
        for index, event in enumerate(events):
            if event.position <= step.stored:
                continue
            error = step.attempt.failed.get(index)
            # An erasure must not wait for a fix, and may have removed the failing event.
            if is_urgent := event.type in (NOTICE, MISSING):
                self.parked.retry_now(batch.log.name, event.source)
            if event.source in step.parked and (not is_urgent or error is not None):
                continue
            if error is None:
                await step.handle(index, step.parked[event.source].version if event.source in step.parked else None)
            elif len(step.parked) < _MAX_PARKED:
                step.park(ParkedSource(batch.log.name, event.source, event.version, event.position, ""), error)
            elif event.position - 1 > step.stored:
                return event.position - 1
            else:
                raise FailedPreconditionError(f"{_MAX_PARKED} sources are parked already") from error
        return to

    async def retry(self, logs: Callable[[str], AsyncLog | None]) -> bool:
        """Resumes the parked sources of one log, and returns whether any were due."""
        if not self._parks or not (name := self.parked.due(logs)) or not (log := logs(name)):
            return False
        try:
            await self.resume(log)
            if self.parked.pending(name):
                return True
        except Exception as error:
            self._warn_of(f"cannot resume the parked sources of the log {name}, and keeps trying", error)
        self.parked.end_round(name)
        return True

    async def resume(self, log: AsyncLog) -> None:
        """Applies the next events of a log's parked sources, in log order."""
        pages, merged = await read_parked(log, self.parked.pending(log.name), self._definition.on_missing is not None)
        for page in pages:
            if page.gone and not self._parks:
                raise page.gone

        async def work(step: _Step) -> int:
            if not all(_is_at(step, page.parked) for page in pages):
                return step.stored
            applied: Counter[object] = Counter()
            errors: dict[object, Exception] = {page: page.gone for page in pages if page.gone}
            for index, (event, page) in enumerate(merged[: len(step.attempt.events)]):
                if event.position > step.stored or page in errors:
                    continue
                if index in step.attempt.failed:
                    errors[page] = step.attempt.failed[index]
                else:
                    await step.handle(index, None)
                    applied[page] += 1
            for page in pages:
                row = page.row_after(applied[page])
                if page in errors:
                    step.park(row, errors[page])
                elif row.position > step.stored:
                    del step.parked[row.source]
                else:
                    step.parked[row.source] = row
            return step.stored

        events = [event for event, _ in merged]
        await self._attempts.commit_leading(events, lambda *_: self._parks, partial(self._locked, log, work))

    async def _locked(self, log: AsyncLog, work: Callable[[_Step], Awaitable[int]], attempt: Attempt) -> int:
        before: dict[str, ParkedSource] = {}
        steps: list[_Step] = []

        async def check_generation(connection: Any) -> None:
            self._dispatch.words = self.generation.merged(await self.statements.lock(self._sql(connection))).selection

        async def locked(connection: Any, stored: int) -> int:
            async def handle(index: int, held_from: int | None) -> None:
                async with attempt.tracking(index, sql):
                    await self._dispatch.handle(attempt.events[index], connection, log, held_from)

            sql = self._sql(connection)
            before.update((one.source, one) for one in await self.statements.parked(sql, log.name))
            # Otherwise an operator has deleted the checkpoint.
            parked = {source: one for source, one in before.items() if one.position <= stored}
            steps.append(step := _Step(attempt, stored, parked, handle))
            position = await work(step)
            if attempt.started:
                await self._dispatch.warn_if_ended(connection)
            await self.statements.replace_parked(sql, before, parked)
            return position

        position = await self.checkpoints.advance(log.name, cast(UUID, log.identity), locked, check_generation)
        [step] = steps
        self.parked.replace(step.parked.values(), log.name)
        for source, error in step.errors.items():
            if source in before:
                self.parked.drop_out(log.name, source)
            if self.parked.is_first_failure(log.name, source):
                problem = f"has parked {source} of the log {log.name}, and retries it while other sources continue"
                self._warn_of(problem, error)
        return position

    def _warn_of(self, problem: str, error: Exception) -> None:
        logger.warning("%s %s: %r", self._definition.description, problem, error, exc_info=error)

    def _sql(self, connection: Any) -> Sql:
        return partial(self.transactions.rows, connection)


def _is_at(step: _Step, one: ParkedSource) -> bool:
    """Otherwise another instance has resumed the source meanwhile."""
    return one.source in step.parked and step.parked[one.source].version == one.version


def _describe(error: Exception) -> str:
    remedy = "its events have expired; to continue without them, set on_missing: "
    return shortened((remedy if isinstance(error, EventsGoneError) else "") + with_causes(error))
