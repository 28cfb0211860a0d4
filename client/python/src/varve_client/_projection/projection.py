"""Applies the events of one log, or of all logs with a prefix, to a database."""

import asyncio
import contextlib
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from time import monotonic
from typing import Any

from .._errors import DeadlineExceededError, InvalidArgumentError, LogMovedError, LogNotFoundError
from .._events import Event
from .._filters import Filter
from .._log import AsyncLog
from .._logs import AsyncLogs, LogInfo
from .._protocol import pb
from .._transport.cluster import logger
from .._transport.failure import RETRIABLE
from .._transport.log_state import LogState
from .._values import integer, text
from .._waiting import Backoff, Wakeup, run_handler
from .._worker import Worker
from .checkpoints import Checkpoint, Checkpoints

_MAX_BATCH = 500
# How soon a database that has lost transactions is noticed.
_RELOAD_INTERVAL = 5
# After so many seconds, a turn is reported as stuck.
_SLOW_TURN = 10
_SYSTEM_PREFIXES = ("_varve/", "$projection/")
# Unlike a plain read of the whole log, this has no gaps where system records have expired.
_ALL_BUT_TIMERS = Filter(except_types=["_varve/TimerSet", "_varve/TimerCancelled", "_varve/TimerFired"])


@dataclass
class _Retry:
    backoff: Backoff = field(default_factory=lambda: Backoff(0.1, 10))
    at: float = 0


@dataclass(frozen=True)
class Handlers:
    event: Callable[[Event, Any, str], object]
    erased: Callable[[Any, Any, str], object] | None
    missing: Callable[[Event, Any, str], object] | None


class AsyncProjection(Worker):
    """Keeps tables up to date, in one transaction at a time. Any number of instances may run."""

    def __init__(
        self,
        name: str,
        logs: Callable[[str], AsyncLog],
        log: AsyncLog,
        prefix: str | None,
        filter: Filter | None,
        handlers: Handlers,
        checkpoints: Checkpoints,
    ) -> None:
        super().__init__(log._cluster, f"the projection {name}")
        self._log, self._filter, self._handlers, self._checkpoints = log, filter, handlers, checkpoints
        self._logs_by_name = logs
        self._prefix = None if prefix is None else text("log_prefix", prefix)
        self._logs: dict[str, LogInfo] = {}
        self._stored: dict[str, Checkpoint] = {}
        # The logs that may have new events, in the order of their turns.
        self._due: dict[str, None] = {}
        self._batch_sizes: dict[str, int] = {}
        self._retries: dict[str, _Retry] = {}
        self._failures: dict[str, Exception] = {}
        self._waiters: set[Wakeup] = set()
        self._warned = False

    @property
    def failures(self) -> Mapping[str, Exception]:
        """The errors that are being retried, by log; the key "" is for all of them. Empty when healthy."""
        return self._failures.copy()

    async def wait_for(self, position: int, *, log: str | None = None, timeout: float | None = None) -> None:
        """Waits until the events up to a position are applied. A projection of a prefix needs the `log`.

        If this object is not running, it polls the checkpoint. Raises `DeadlineExceededError` after the timeout, with
        the cause if the log is failing here.
        """
        name = self._log.name if log is None else text("log", log)
        if not self._covers(name):
            raise InvalidArgumentError(f"log: {self._description} does not cover the log {name}")
        integer("position", position)
        deadline = monotonic() + self._cluster.timeout(timeout)
        polls = Backoff(0.01, 0.2)
        self._waiters.add(changed := Wakeup())
        try:
            while (self._applied(name) if self._is_running() else await self._poll(name)) < position:
                if (left := deadline - monotonic()) <= 0:
                    message = f"{self._description} has not reached position {position} of the log {name}"
                    raise DeadlineExceededError(message) from self._failures.get(name, self._failures.get(""))
                await changed.wait(min(left, 1 if self._is_running() else polls.next()))
        finally:
            self._waiters.remove(changed)

    async def _poll(self, log: str) -> int:
        stored = (await self._checkpoints.load(log)).get(log)
        return stored.require(log, self._logs_by_name(log).identity or stored.identity) if stored else 0

    def _applied(self, log: str) -> int:
        stored, info = self._stored.get(log), self._logs.get(log)
        return stored.position if stored and info and stored.identity == info.identity else 0

    def _covers(self, log: str) -> bool:
        return log == self._log.name if self._prefix is None else log.startswith(self._prefix)

    async def _run(self) -> None:
        watch = asyncio.create_task(self._watch())
        watch.add_done_callback(lambda _: self._wakeup.set())
        reload_at, checked = 0.0, False
        try:
            while not self._stopping:
                if watch.done():
                    return watch.result()
                if monotonic() >= reload_at and self._may_try(""):
                    try:
                        if not checked:
                            await self._checkpoints.check_transactions()
                        await self._reload()
                        reload_at, checked = monotonic() + _RELOAD_INTERVAL, True
                    except InvalidArgumentError:
                        raise
                    except Exception as error:
                        self._stored = {}
                        self._failed("", "cannot use the table of CHECKPOINT_DDL", error)
                elif "" not in self._failures and (log := next(filter(self._may_try, self._due), None)):
                    await self._take_turn(log)
                else:
                    await self._wakeup.wait(0.1 if self._retries else 1)
                for waiter in self._waiters:
                    waiter.set()
        except Exception as error:
            self._failures[""] = error
            raise
        finally:
            watch.cancel()

    async def _watch(self) -> None:
        if self._prefix is None:
            # A watch would report nothing for a missing log or right.
            with contextlib.suppress(*RETRIABLE):
                await self._log.head()
        async with AsyncLogs(self._cluster).watch(self._log.name if self._prefix is None else self._prefix) as changes:
            async for change in changes:
                if not change.changed and not change.dropped and self._prefix is not None:
                    logger.warning("%s finds no log %s* that its token may read", self._description, self._prefix)
                for info in change.changed:
                    if self._covers(info.name):
                        self._logs[info.name] = info
                        self._check_due(info)
                self._due.update((name, None) for name in change.dropped if name in self._logs)
                self._wakeup.set()

    async def _reload(self) -> None:
        self._stored = await self._checkpoints.load()
        self._succeeded("")
        for info in self._logs.values():
            self._check_due(info)

    def _check_due(self, info: LogInfo) -> None:
        if info.moved_to or self._stored.get(info.name, (info.identity, 0)) != (info.identity, info.head):
            self._due[info.name] = None

    async def _take_turn(self, log: str) -> None:
        del self._due[log]
        slow = DeadlineExceededError(
            "a handler is slow or hangs, here or in an instance that has locked the checkpoint"
        )
        watchdog = asyncio.get_running_loop().call_later(
            _SLOW_TURN, self._failed, log, f"is stuck in the log {log}", slow
        )
        try:
            if await self._apply_batch(self._logs[log]):
                self._due[log] = None
            self._succeeded(log)
        except Exception as error:
            if log in self._logs:
                self._due[log] = None
                # Single events, so that all before the failing one are applied.
                self._batch_sizes[log] = 1
                self._failed(log, f"has failed in the log {log} after position {self._applied(log)}", error)
            elif self._prefix is None:
                raise
            elif isinstance(error, LogMovedError):
                logger.warning("%s leaves out the log %s: %s", self._description, log, error)
        finally:
            watchdog.cancel()

    async def _apply_batch(self, info: LogInfo) -> bool:
        """Returns whether more events may be waiting."""
        after = self._stored.get(info.name, Checkpoint(info.identity, 0)).require(info.name, info.identity)
        limit = self._batch_sizes.pop(info.name, _MAX_BATCH)
        log = AsyncLog(self._cluster, self._log._batches, LogState(info.name, info.identity))
        tell_missing = self._handlers.missing is not None
        request = pb.ReadRequest(from_position=after + 1, limit=limit, tell_missing=tell_missing, tell_erasures=True)
        read = log._read(None, self._filter or _ALL_BUT_TIMERS, request, None)
        try:
            events = await read.all()
        except (LogNotFoundError, LogMovedError):
            del self._logs[info.name]
            self._due.pop(info.name, None)
            self._succeeded(info.name)
            raise
        head = read.head or 0
        to = events[-1].position if len(events) == limit else head
        if to <= after:
            return False

        async def apply(connection: Any, stored: int) -> None:
            for event in events:
                if event.position > stored:
                    await run_handler(self._handle(event, connection, info.name))

        position = await self._checkpoints.advance(info.name, info.identity, after, to, apply)
        self._stored[info.name] = Checkpoint(info.identity, position)
        if 2 * limit < _MAX_BATCH:
            self._batch_sizes[info.name] = 2 * limit
        return position < head

    def _handle(self, event: Event, connection: Any, log: str) -> object:
        handlers = self._handlers
        if event.is_missing and handlers.missing:
            return handlers.missing(event, connection, log)
        if event.is_erased or (event.source.startswith(_SYSTEM_PREFIXES) and not _names_source(self._filter, event)):
            return None
        if not (notice := event.erasure_notice):
            return handlers.event(event, connection, log)
        if handlers.erased:
            return handlers.erased(notice, connection, log)
        if not self._warned:
            self._warned = True
            logger.warning("%s has no on_erased, so its tables may keep erased data", self._description)
        return None

    def _may_try(self, key: str) -> bool:
        return key not in self._retries or monotonic() >= self._retries[key].at

    def _failed(self, key: str, what: str, error: Exception) -> None:
        retry = self._retries.setdefault(key, _Retry())
        retry.at = monotonic() + retry.backoff.next()
        repeated = repr(self._failures.get(key)) == repr(error)
        self._failures[key] = error
        logger.warning(
            "%s %s, and keeps trying: %r", self._description, what, error, exc_info=None if repeated else error
        )

    def _succeeded(self, key: str) -> None:
        self._retries.pop(key, None)
        self._failures.pop(key, None)


def _names_source(filter: Filter | None, event: Event) -> bool:
    """As in groups, system sources are selected only by name: a device chooses its intents' types."""
    if filter is None:
        return False
    named = [one.source or "" for one in filter.any_of or [filter]] + list(filter.source_prefixes or ())
    return any(name.startswith(_SYSTEM_PREFIXES) and event.source.startswith(name) for name in named)
