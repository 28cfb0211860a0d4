"""Passes events to typed handlers, and parks the source of one that keeps failing."""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, cast
from uuid import UUID

from .._errors import EventsGoneError, FailedPreconditionError, deferral_in, with_causes
from .._events import MISSING, NOTICE, Event
from .._log import AsyncLog
from .._model.typed_handlers import TypedHandlers
from .._protocol import pb
from .._transport.cluster import Cluster, logger
from .._values import shortened
from .applier import MAX_BATCH, Applier, Batch, Call, Options, Watchdog
from .checkpoints import Checkpoint
from .database_errors import is_database_fault, is_network_fault
from .generation import Generation
from .guard import run_guarded
from .parked_sources import ParkedSources
from .tables import ParkedSource, Sql, Tables

# The pauses between an event's attempts before it is parked. They outlast a deadlock, and hold up its log.
_RETRY_DELAYS = (0.02, 0.1)
# Per log. So many failures have a common cause.
_MAX_PARKED = 1000


@dataclass
class _EventFailure(Exception):
    """An event has failed in a transaction of its own."""

    error: Exception
    #: Whether any other event would have failed too.
    is_of_database: bool


@dataclass(frozen=True)
class _Step:
    """A transaction that has locked a log's checkpoint."""

    events: Sequence[Event]
    stored: int
    #: The log's parked sources by name. Work keeps them equal to the table.
    parked: dict[str, ParkedSource]
    sql: Sql
    handle: Callable[[Event], Awaitable[None]]


class ParkingApplier(Applier):
    tables = "its tables"

    def __init__(
        self,
        cluster: Cluster,
        options: Options,
        handlers: TypedHandlers,
        generation: int,
        logs: str,
        park: bool,
        on_reset: Callable[[Any], object] | None,
        current_logs: Callable[[], Awaitable[list[AsyncLog]]],
    ) -> None:
        super().__init__(cluster, f"the read model {options.name}", options, handlers.filter)
        self.handlers, self.parked = handlers, ParkedSources()
        self.generation = Generation(self.description, generation, handlers, logs)
        self.statements = Tables(self.checkpoints.projection)
        self._parks, self._on_reset, self._current_logs = park, on_reset, current_logs

    def share_name_with(self, other: Applier) -> None:
        problem = "has the name of another that is running, and each would get only some events: rename one"
        raise FailedPreconditionError(f"{self.description} {problem}")

    async def open(self, watchdog: Watchdog) -> None:
        with watchdog():
            before = await self.statements.create_if_missing(self.transactions)
            await self.checkpoints.check_transactions()
        # A renamed read model finds its tables filled too.
        if before.generation < self.generation.number and self._on_reset:
            for log in await self._current_logs():
                await self.generation.check_replay(log.name, self.read(log, 0, 0))

        async def register(connection: Any) -> None:
            on_reset = partial(self._invoke, self._on_reset, connection) if self._on_reset else None
            await self.generation.register(self.statements, self._sql(connection), on_reset)

        with watchdog():
            await self.transactions.run(register)

    async def load(self) -> dict[str, Checkpoint]:
        checkpoints = await super().load()
        # Afterwards, so that no checkpoint has passed a source that is parked unnoticed.
        self.parked.replace(await self.transactions.run(lambda own: self.statements.parked(self._sql(own))))
        return checkpoints

    async def apply(self, batch: Batch) -> int:
        delays = list(_RETRY_DELAYS)
        while True:
            try:
                return await self._apply_leading(batch.log, batch.events, partial(self._in_order, batch))
            except _EventFailure as failure:
                error, is_of_database = failure.error, failure.is_of_database
            if batch.events[0].is_missing or deferral_in(error):
                raise error
            if not delays:
                # Parking reorders sources, which a fault of the whole database must not do.
                if not self._parks or is_of_database:
                    raise error
                position = await self._apply_leading(batch.log, [], partial(self._park, batch, error))
                self._report_parked(batch.log.name, batch.events[0].source, error)
                return position
            await asyncio.sleep(delays.pop(0))

    async def _in_order(self, batch: Batch, step: _Step) -> int:
        to = step.events[-1].position if len(step.events) < len(batch.events) else batch.to
        # Otherwise the database has lost transactions, or another instance is ahead.
        if not batch.after <= step.stored < to:
            return step.stored
        for event in (one for one in step.events if one.position > step.stored):
            # An erasure must not wait for a fix, and may have removed the failing event.
            if is_urgent := event.type in (NOTICE, MISSING):
                self.parked.retry_now(batch.log.name, event.source)
            if is_urgent or event.source not in step.parked:
                await step.handle(event)
        return to

    async def _park(self, batch: Batch, error: Exception, step: _Step) -> int:
        event = batch.events[0]
        if not batch.after <= step.stored < event.position:
            return step.stored
        if event.source not in step.parked:
            if len(step.parked) >= _MAX_PARKED:
                raise FailedPreconditionError(f"{_MAX_PARKED} sources are parked already") from error
            why = _describe(error)
            await self._store(step, ParkedSource(batch.log.name, event.source, event.version, event.position, why))
        return event.position

    async def retry(self, logs: Callable[[str], AsyncLog | None]) -> bool:
        if not (due := self.parked.due(logs)) or not (log := logs(due.log)):
            return False
        try:
            await self._replay(log, due)
        except Exception as failure:
            error = failure.error if isinstance(failure, _EventFailure) else failure
            self._report_parked(due.log, due.source, error)
            if (failed := replace(due, error=_describe(error))) != due:
                with contextlib.suppress(Exception):
                    await self._apply_leading(log, [], partial(self._store_error, failed))
        return True

    async def _replay(self, log: AsyncLog, due: ParkedSource) -> None:
        """Applies the next events of a parked source, up to the checkpoint."""
        tell_missing = self._options.on_missing is not None
        request = pb.ReadRequest(from_version=due.version, limit=MAX_BATCH, tell_missing=tell_missing)
        events = await (read := log._read(due.source, None, request, None)).all()
        seen_up_to = events[-1].position if len(events) == MAX_BATCH else read.head or 0

        async def work(step: _Step) -> int:
            if not _is_at(step, due):
                return step.stored
            passed = [event for event in step.events if event.position <= step.stored]
            for event in passed:
                await step.handle(event)
            position = events[len(passed)].position if len(passed) < len(events) else seen_up_to + 1
            if position > step.stored:
                await self.statements.unpark(step.sql, step.parked.pop(due.source))
            elif passed:
                await self._store(step, replace(due, version=passed[-1].version + 1, position=position))
            return step.stored

        await self._apply_leading(log, events, work)

    async def _store_error(self, failed: ParkedSource, step: _Step) -> int:
        if _is_at(step, failed):
            await self._store(step, failed)
        return step.stored

    async def _store(self, step: _Step, parked: ParkedSource) -> None:
        await self.statements.park(step.sql, parked)
        step.parked[parked.source] = parked

    def _report_parked(self, log: str, source: str, error: Exception) -> None:
        if self.parked.failed(log, source):
            message = "%s has parked %s of the log %s, and retries it while other sources continue: %r"
            logger.warning(message, self.description, source, log, error, exc_info=error)

    async def _apply_leading(
        self, log: AsyncLog, events: Sequence[Event], work: Callable[[_Step], Awaitable[int]]
    ) -> int:
        """Runs the work for as many of the leading events as succeed together.

        Raises `_EventFailure` if the first event fails alone, in its handler or at the commit.
        """
        started: list[Event] = []
        returned: list[Event] = []
        parked: dict[str, ParkedSource] = {}
        is_connected = False

        async def check_generation(connection: Any) -> None:
            self.generation.merged(await self.statements.lock(self._sql(connection)))

        async def locked(connection: Any, stored: int) -> int:
            async def handle(event: Event) -> None:
                nonlocal is_connected
                started.append(event)
                try:
                    await self._handle(event, connection, log.name)
                except Exception as error:
                    # The handler may have called another service.
                    is_connected = is_network_fault(error) and await _is_usable(self._sql(connection))
                    raise
                returned.append(event)

            for one in await self.statements.parked(sql := self._sql(connection), log.name):
                if one.position <= stored:
                    parked[one.source] = one
                else:  # An operator has deleted the checkpoint.
                    await self.statements.unpark(sql, one)
            position = await work(_Step(events, stored, parked, sql, handle))
            if started:
                await self._warn_if_ended(connection)
            return position

        try:
            position = await self.checkpoints.advance(log.name, cast(UUID, log.identity), locked, check_generation)
        except Exception as error:
            self.transactions.raise_if_refused()
            if not started:
                raise
            if len(events) == 1:
                is_of_database = is_database_fault(error) or (is_network_fault(error) and not is_connected)
                raise _EventFailure(error, is_of_database) from None
            count = events.index(started[-1]) if len(returned) < len(started) else len(events) // 2
        else:
            self.parked.replace(parked.values(), log.name)
            return position
        return await self._apply_leading(log, events[: max(1, count)], work)

    def _sql(self, connection: Any) -> Sql:
        return partial(self.transactions.rows, connection)

    def _call_for(self, event: Event) -> Call | None:
        return self.handlers.call_for(event)

    async def _invoke(self, call: Callable[[Any], object], connection: Any) -> None:
        await run_guarded(call, connection)


async def _is_usable(sql: Sql) -> bool:
    with contextlib.suppress(Exception):
        await sql("SELECT 1")
        return True
    return False


def _is_at(step: _Step, one: ParkedSource) -> bool:
    """Otherwise another instance has retried the source meanwhile."""
    return one.source in step.parked and step.parked[one.source].version == one.version


def _describe(error: Exception) -> str:
    remedy = "its events have expired; to continue without them, set on_missing: "
    return shortened((remedy if isinstance(error, EventsGoneError) else "") + with_causes(error))
