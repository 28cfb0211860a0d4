"""Writes a projection's batches to its database. The runner decides which batch is next."""

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from functools import partial
from typing import Any, TypeAlias

from .._events import SYSTEM_PREFIXES, Event, FieldErasureNotice
from .._filters import Filter, to_filter
from .._log import AsyncLog
from .._protocol import pb
from .._read.field_notices import FieldNotices
from .._read.read import Read
from .._transport.cluster import Cluster
from .._waiting import run_handler
from . import drivers
from .checkpoints import Checkpoint, Checkpoints
from .transactions import Transactions

MAX_BATCH = 500
# A handler may have nothing to write for some events.
_MAX_UNWRITTEN = 20
_UNWRITTEN = (
    f"writes nothing on its connection for {_MAX_UNWRITTEN} events; any writes elsewhere can be repeated:"
    " use the connection, or set idempotent"
)
# Unlike a plain read of the whole log, this has no gaps where system records have expired.
_ALL_BUT_TIMERS = Filter(except_types=["_varve/TimerSet", "_varve/TimerCancelled", "_varve/TimerFired"])

#: A handler with its event. It takes the connection and the log's name.
Call: TypeAlias = Callable[[Any, str], object]
#: Reports a block that takes too long.
Watchdog: TypeAlias = Callable[[], AbstractContextManager[None]]


@dataclass(frozen=True)
class Options:
    """What projections and read models have in common."""

    name: str
    transactions: Transactions
    on_erased: Callable[[Any, Any, str], object] | None
    on_missing: Callable[[Event, Any, str], object] | None
    idempotent: bool


@dataclass(frozen=True)
class Batch:
    """The selected events after one position, and up to another."""

    #: Its identity is known.
    log: AsyncLog
    events: Sequence[Event]
    after: int
    to: int


class Applier(ABC):
    #: For messages: the tables of the runner's own.
    tables: str

    def __init__(self, cluster: Cluster, description: str, options: Options, filter: Filter | None) -> None:
        self.description, self.name, self.transactions = description, options.name, options.transactions
        self.checkpoints = Checkpoints(options.name, options.transactions)
        self._cluster, self._options, self._filter = cluster, options, filter
        # For how many more events the handler may write nothing; 0 once that is no longer checked.
        self._unwritten_left = 0 if options.idempotent else _MAX_UNWRITTEN
        self._field_notices = FieldNotices(description, pb.Filter() if filter is None else to_filter(filter))

    def read(self, log: AsyncLog, after: int, limit: int) -> Read:
        """Reads the selected events; all of them if the limit is 0."""
        tell_missing = self._options.on_missing is not None
        request = pb.ReadRequest(from_position=after + 1, limit=limit, tell_missing=tell_missing, tell_erasures=True)
        return log._read(None, self._filter or _ALL_BUT_TIMERS, request, None)

    @abstractmethod
    def share_name_with(self, other: "Applier") -> None:
        """Reacts to another projection of this client that runs under the same name."""

    @abstractmethod
    async def open(self, watchdog: Watchdog) -> None:
        """Prepares a run. A `VarveError` that is not retriable ends it."""

    @abstractmethod
    async def apply(self, batch: Batch) -> int:
        """Applies a batch or its first events, and returns the stored checkpoint."""

    async def load(self, only: str | None = None) -> dict[str, Checkpoint]:
        """Reads the checkpoints of all logs, or of one, for the run."""
        return await self.checkpoints.load(only)

    async def poll(self, deadline: float, only: str | None = None) -> dict[str, Checkpoint]:
        """Reads how far the tables are complete, for an object that does not run."""
        return await self.checkpoints.poll(deadline, only)

    async def has_started(self, deadline: float) -> bool:
        """Whether the stored checkpoints say anything about this object's tables."""
        return True

    def held_at(self, log: str) -> int | None:
        """The position from which `resume` must apply events below a log's checkpoint, before any batch."""
        return None

    async def resume(self, log: AsyncLog) -> None:
        """Applies the next events of a log's parked sources, in log order."""
        raise NotImplementedError

    async def retry(self, logs: Callable[[str], AsyncLog | None]) -> bool:
        """Does one piece of work besides batches, and returns whether any was due."""
        return False

    @abstractmethod
    def _call_for(self, event: Event, is_changed: bool = False) -> Call | None:
        """Returns the call of an ordinary event's handler, or of `on_fields_erased`, if it has one."""

    @abstractmethod
    def _replaces_any(self) -> bool:
        """Whether it has `on_fields_erased`."""

    @abstractmethod
    def _lacks_replacer(self, event: Event) -> bool:
        """Whether it handles the event, but has no `on_fields_erased` for it."""

    async def _invoke(self, call: Callable[[Any], object], connection: Any) -> None:
        try:
            await self._run_handler(call, connection)
        except asyncio.CancelledError as error:
            if _is_cancelled():
                raise
            raise RuntimeError("the handler raised CancelledError") from error

    async def _run_handler(self, call: Callable[[Any], object], connection: Any) -> None:
        await run_handler(call(connection))

    async def _handle(self, event: Event, connection: Any, log: AsyncLog, held_from: int | None = None) -> None:
        """`held_from` is the first version of the event's source that is not applied, if that is parked."""
        if (notice := event.field_erasure_notice) and self._selects_source(event):
            return await self._replace_copies(notice, connection, log, held_from)
        if not (call := self._any_call_for(event)):
            return
        counts = self._unwritten_left > 0 and not event.type.startswith("_varve/")
        before = await self.transactions.count_writes(connection) if counts else 0
        with self._cluster.tracing.project(self.name, event):
            await self._invoke(lambda own: call(own, log.name), connection)
            await drivers.flush(connection)
        if counts and await self.transactions.count_writes(connection) > before:
            self._unwritten_left = 0
        elif counts:
            self._unwritten_left -= 1
            if not self._unwritten_left:
                self._warn(_UNWRITTEN)

    async def _replace_copies(
        self, notice: FieldErasureNotice, connection: Any, log: AsyncLog, held_from: int | None
    ) -> None:
        notices, on_loop = self._field_notices, self.transactions.on_loop
        if not self._replaces_any():
            return await on_loop(notices.warn_if_handled(notice, log._read_source, self._lacks_replacer, held_from))
        pages = notices.changed(notice, log._read_source, held_from)

        async def next_page() -> list[Event] | None:
            return await anext(pages, None)

        while (page := await on_loop(next_page())) is not None:
            for event in page:
                if self._lacks_replacer(event):
                    notices.warn(notice)
                elif call := self._call_for(event, is_changed=True):
                    await self._invoke(partial(_with_log, call, log.name), connection)
                    await drivers.flush(connection)

    def _selects_source(self, event: Event) -> bool:
        return not event.source.startswith(SYSTEM_PREFIXES) or _names_source(self._filter, event)

    async def _warn_if_ended(self, connection: Any) -> None:
        if await self.transactions.has_ended(connection):
            self._warn("commits or rolls back its checkpoint's transaction: use a savepoint")

    def _warn(self, problem: str) -> None:
        self._cluster.warn_once(f"a handler of {self.description} {problem}")

    def _any_call_for(self, event: Event) -> Call | None:
        on_erased, on_missing = self._options.on_erased, self._options.on_missing
        if event.is_missing and on_missing:
            return lambda connection, log: on_missing(event, connection, log)
        if event.is_erased or not self._selects_source(event):
            return None
        if not (notice := event.erasure_notice):
            return self._call_for(event)
        if on_erased:
            return lambda connection, log: on_erased(notice, connection, log)
        self._cluster.warn_once(f"{self.description} has no on_erased, so its tables may keep erased data")
        return None


def _with_log(call: Call, log: str, connection: Any) -> object:
    return call(connection, log)


def _is_cancelled() -> bool:
    """Whether the run itself is being cancelled, and not something that a handler has awaited."""
    try:
        task = asyncio.current_task()
    except RuntimeError:  # The blocking client runs handlers outside its event loop.
        return False
    # Python 3.10 cannot tell.
    return task is not None and bool(getattr(task, "cancelling", lambda: True)())


def _names_source(filter: Filter | None, event: Event) -> bool:
    """As in groups, system sources are selected only by name: a device chooses its intents' types."""
    if filter is None:
        return False
    named = [one.source or "" for one in filter.any_of or [filter]] + list(filter.source_prefixes or ())
    return any(name.startswith(SYSTEM_PREFIXES) and event.source.startswith(name) for name in named)
