"""Applies the events of one log, or of all logs with a prefix, to a database."""

import asyncio
import contextlib
from collections.abc import Callable, Mapping
from functools import partial

from .._clock import monotonic
from .._errors import (
    DeadlineExceededError,
    FailedPreconditionError,
    InvalidArgumentError,
    LogMovedError,
    LogNotFoundError,
    VarveError,
)
from .._log import AsyncLog
from .._logs import AsyncLogs, LogInfo
from .._transport.cluster import logger
from .._transport.failure import RETRIABLE
from .._transport.log_state import LogState
from .._values import integer, text
from .._waiting import Backoff, Wakeup
from .._worker import Worker
from .applier import MAX_BATCH, Applier, Batch
from .checkpoints import Checkpoint
from .health import ALL_LOGS, Health

# How soon a database that has lost transactions is noticed.
_RELOAD_INTERVAL = 5
_IDENTITY_TIMEOUT = 2
_STUCK_IN_LOG = "a handler or the database is slow or hangs, here or in an instance that has locked the checkpoint"


class AsyncProjection(Worker):
    """Keeps tables up to date, in one transaction at a time. Any number of instances may run."""

    def __init__(
        self,
        logs: Callable[[str], AsyncLog],
        log: AsyncLog,
        prefix: str | None,
        applier: Applier,
        running: list["AsyncProjection"],
    ) -> None:
        super().__init__(log._cluster, applier.description)
        self._log, self._applier = log, applier
        # The client's projections that are running.
        self._running = running
        self._logs_by_name = logs
        self._prefix = None if prefix is None else text("log_prefix", prefix)
        self._logs: dict[str, LogInfo] = {}
        self._stored: dict[str, Checkpoint] = {}
        # The logs that may have new events, in the order of their turns.
        self._due: dict[str, None] = {}
        self._batch_sizes: dict[str, int] = {}
        self._health = Health(self._description)
        self._waiters: set[Wakeup] = set()

    @property
    def failures(self) -> Mapping[str, Exception]:
        """The current errors by log; empty when healthy.

        The key "" is for all logs: the database fails or hangs, the cluster is unreachable, or `run` has raised.
        """
        return self._health.failures()

    @property
    def lag(self) -> Mapping[str, int]:
        """By log, how many positions its checkpoint is behind the last known head. Empty unless this object runs."""
        logs = self._logs.copy() if self._is_running() else {}
        return {name: max(0, info.head - self._applied(name)) for name, info in logs.items()}

    async def wait_for(self, position: int, *, log: str | None = None, timeout: float | None = None) -> None:
        """Waits until the events up to a `position` are applied. A projection of a prefix needs the `log`.

        Raises `DeadlineExceededError` after `timeout` seconds, with the cause if known. If this is not running, it
        polls the checkpoint in the caller's thread or task. It cannot interrupt the `transaction` function itself, so
        give that a timeout for connecting.
        """
        name = self._log.name if log is None else text("log", log)
        if not self._covers(name):
            raise InvalidArgumentError(f"log: {self._description} does not cover the log {name}")
        integer("position", position)
        deadline = monotonic() + self._cluster.timeout(timeout)
        polls = Backoff(0.01, 0.2)
        self._waiters.add(changed := Wakeup())
        try:
            while (
                self._applied(name) if self._is_running() else await self._poll(name, position, deadline)
            ) < position:
                if (left := deadline - monotonic()) <= 0:
                    message = f"{self._description} has not reached position {position} of the log {name}"
                    failures = self.failures
                    raise DeadlineExceededError(message) from failures.get(name, failures.get(ALL_LOGS))
                await changed.wait(min(left, 1 if self._is_running() else polls.next()))
        finally:
            self._waiters.remove(changed)
        if self._is_running() and (info := self._logs.get(name)):
            # The position may be one of the log that this one has replaced.
            self._logs_by_name(name)._state.learn(info.identity.bytes, info.head)

    async def _poll(self, log: str, wanted: int, deadline: float) -> int:
        try:
            stored = await self._applier.checkpoints.poll(log, deadline)
        except VarveError:
            raise
        except Exception as error:
            if monotonic() >= deadline:
                raise DeadlineExceededError(f"{self._description} cannot read its checkpoint in time") from error
            # A sqlite3 connection is bound to its thread, which may be about to call `run`.
            if "same thread" in str(error) and (not self._ended or self._is_running()):
                return 0
            raise
        handle = self._logs_by_name(log)
        if stored and stored.position >= wanted and not handle.identity:
            try:
                await handle.head(timeout=min(_IDENTITY_TIMEOUT, max(0.001, deadline - monotonic())))
            except VarveError as error:
                # Reading the tables needs neither the cluster nor a right to the log.
                logger.warning("%s cannot check whether the log %s was replaced: %s", self._description, log, error)
        return stored.require(log, handle.identity or stored.identity) if stored else 0

    def _applied(self, log: str) -> int:
        stored, info = self._stored.get(log), self._logs.get(log)
        return max(0, stored.position) if stored and info and stored.identity == info.identity else 0

    def _covers(self, log: str) -> bool:
        return log == self._log.name if self._prefix is None else log.startswith(self._prefix)

    async def _run(self) -> None:
        for other in self._running:
            if (other._applier.name, other._prefix, other._log) == (self._applier.name, self._prefix, self._log):
                self._applier.share_name_with(other._applier)
        self._running.append(self)
        watch = asyncio.create_task(self._watch())
        watch.add_done_callback(lambda _: self._wakeup.set())
        probe = asyncio.create_task(self._health.probe(self._cluster, self._prefix or self._log.name))
        health, reload_at = self._health, 0.0
        try:
            while not self._stopping:
                self._applier.transactions.raise_if_refused()
                if watch.done():
                    return watch.result()
                if monotonic() >= reload_at and health.may_try(ALL_LOGS):
                    if await self._reload(first=not reload_at):
                        reload_at = monotonic() + _RELOAD_INTERVAL
                elif ALL_LOGS in health.retries or not await self._do_due_work():
                    await self._wakeup.wait(0.1 if health.retries else 1)
                for waiter in self._waiters:
                    waiter.set()
        except Exception as error:
            health.record(ALL_LOGS, error)
            raise
        except BaseException:
            health.record(ALL_LOGS, FailedPreconditionError(f"{self._description} was cancelled or interrupted"))
            raise
        finally:
            self._running.remove(self)
            watch.cancel()
            probe.cancel()

    async def _do_due_work(self) -> bool:
        """Retries one parked source, and gives one log its turn. Returns whether either was due."""
        with self._health.watchdog(ALL_LOGS, "retrying a parked source", _STUCK_IN_LOG):
            retried = await self._applier.retry(
                lambda name: self._pinned(self._logs[name]) if name in self._logs else None
            )
        if log := next(filter(self._health.may_try, self._due), None):
            await self._take_turn(log)
        return retried or log is not None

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

    async def _reload(self, first: bool) -> bool:
        watchdog = partial(self._health.watchdog, ALL_LOGS, "reading its checkpoints", "the database does not respond")
        try:
            if first:
                await self._applier.open(watchdog)
            with watchdog():
                self._stored = await self._applier.load()
        except Exception as error:
            if isinstance(error, VarveError) and not isinstance(error, RETRIABLE):
                raise
            self._stored = {}
            what = "its log" if isinstance(error, VarveError) else self._applier.tables
            self._health.failed(ALL_LOGS, f"cannot use {what}", error)
            return False
        self._health.succeeded(ALL_LOGS)
        for info in self._logs.values():
            self._check_due(info)
        return True

    def _check_due(self, info: LogInfo) -> None:
        if info.moved_to or self._stored.get(info.name, (info.identity, 0)) != (info.identity, info.head):
            self._due[info.name] = None

    async def _take_turn(self, log: str) -> None:
        del self._due[log]
        try:
            with self._health.watchdog(log, f"in the log {log}", _STUCK_IN_LOG):
                if await self._apply_batch(self._logs[log]):
                    self._due[log] = None
            self._health.succeeded(log)
        except asyncio.CancelledError:
            # It may come from a handler, as does sys.exit() in the blocking client.
            logger.warning("%s has ended: it was cancelled or interrupted in the log %s", self._description, log)
            raise
        except Exception as error:
            self._applier.transactions.raise_if_refused()
            if log in self._logs:
                self._due[log] = None
                # Single events, so that all before the failing one are applied.
                self._batch_sizes[log] = 1
                self._health.failed(log, f"has failed in the log {log} after position {self._applied(log)}", error)
            elif self._prefix is None:
                raise
            elif isinstance(error, LogMovedError):
                logger.warning("%s leaves out the log %s: %s", self._description, log, error)

    async def _apply_batch(self, info: LogInfo) -> bool:
        """Returns whether more events may be waiting."""
        after = self._stored.get(info.name, Checkpoint(info.identity, 0)).require(info.name, info.identity)
        limit = self._batch_sizes.pop(info.name, MAX_BATCH)
        read = self._applier.read(log := self._pinned(info), after, limit)
        try:
            events = await read.all()
        except (LogNotFoundError, LogMovedError):
            del self._logs[info.name]
            self._due.pop(info.name, None)
            self._health.succeeded(info.name)
            raise
        head = read.head or 0
        to = events[-1].position if len(events) == limit else head
        if to <= after:
            return False
        position = await self._applier.apply(Batch(log, events, after, to))
        self._stored[info.name] = Checkpoint(info.identity, position)
        if 2 * limit < MAX_BATCH:
            self._batch_sizes[info.name] = 2 * limit
        return position < head

    def _pinned(self, info: LogInfo) -> AsyncLog:
        """A handle with the identity that the watch has reported, which the client's own may not have."""
        return AsyncLog(self._cluster, self._log._batches, LogState(info.name, info.identity), self._log._states)
