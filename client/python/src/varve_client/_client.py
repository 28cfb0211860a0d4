"""The asyncio client, which is also the core of the blocking one."""

import asyncio
from collections.abc import Callable, Sequence
from contextlib import AbstractAsyncContextManager
from typing import Any, TypeVar
from uuid import UUID

from ._errors import invalid
from ._events import ErasureNotice, Event
from ._filters import Filter, to_filter
from ._groups.groups import AsyncGroup
from ._log import AsyncLog
from ._logs import AsyncLogs
from ._projection.projection import AsyncProjection, Handlers
from ._projection.transactions import Executor, Transactions
from ._protocol import pb
from ._read.batches import ReadBatches
from ._tracing import Tracing
from ._transport.channels import Tls
from ._transport.cluster import Cluster
from ._transport.log_state import LogState
from ._values import at_most_one, non_empty, text

C = TypeVar("C")


class AsyncClient(AsyncLog):
    """A client of one cluster, and the handle of one log. It connects at its first call, and stays on that event loop.

    `targets` are some nodes as `HOST:PORT`, in a list or separated by commas. The client learns of the others, unless
    `learn_addresses` is False, as behind a load balancer. `timeout` is the default for calls, in seconds.
    `log` names the log that its own methods use. `tls` enables TLS, and `token` is the access token for every call.
    `log_identity` is the identity that the log must have; by default, the first that a node names.
    `tracing` adds spans, and stores the `traceparent` in the metadata of events that are appended within a trace.
    `causation` stores `causationId` and `correlationId` in the metadata of reactions, unless the caller has set them.
    """

    def __init__(
        self,
        targets: str | Sequence[str],
        *,
        log: str = "default",
        tls: Tls | None = None,
        token: str | None = None,
        timeout: float = 10,
        log_identity: UUID | None = None,
        learn_addresses: bool = True,
        tracing: Tracing | None = None,
        causation: bool = False,
    ) -> None:
        if log_identity is not None and not isinstance(log_identity, UUID):
            raise invalid("log_identity", f"must be a UUID, but is {type(log_identity).__name__}")
        cluster = Cluster(targets, tls, token, timeout, learn_addresses, tracing, causation)
        super().__init__(cluster, ReadBatches(cluster), LogState(non_empty("log", log), log_identity))
        self.logs = AsyncLogs(cluster)
        self._handles: dict[str, AsyncLog] = {self.name: self}

    def log(self, name: str) -> AsyncLog:
        """Returns the handle of the log `name`, on this client's connections. A missing log shows when it is used."""
        return self._handles.get(name) or self._handles.setdefault(
            name, AsyncLog(self._cluster, self._batches, LogState(non_empty("log", name)))
        )

    def group(self, name: str, *, log: str | None = None, log_prefix: str | None = None) -> AsyncGroup:
        """Returns the handle of the group `name` of the client's log, of another `log`, or of all with a `log_prefix`.

        With both, calls concern only that log of the prefix's group.
        """
        if log is None and log_prefix is None:
            log = self.name
        group = pb.GroupName(
            name=text("name", name),
            log="" if log is None else non_empty("log", log),
            log_prefix="" if log_prefix is None else non_empty("log_prefix", log_prefix),
        )
        return AsyncGroup(self._cluster, self.log, group)

    def projection(
        self,
        name: str,
        transaction: Callable[[], AbstractAsyncContextManager[C]],
        handler: Callable[[Event, C, str], object],
        *,
        on_erased: Callable[[ErasureNotice, C, str], object] | None = None,
        on_missing: Callable[[Event, C, str], object] | None = None,
        filter: Filter | None = None,
        log: str | None = None,
        log_prefix: str | None = None,
        query: Callable[[C, str], Any] | None = None,
    ) -> AsyncProjection:
        """Returns a projection to `run`, which applies each event exactly once to PostgreSQL or SQLite.

        `transaction()` returns a context manager that yields a connection, and then commits, or rolls back after an
        exception. The `handler` gets an event, that connection and the log's name, and must not commit or roll back.
        `on_erased` and `on_missing` get erasure notices and gap markers in the same way. The checkpoint commits with
        their writes, under the `name`, in the table of `CHECKPOINT_DDL`.

        It applies the events that match `filter` (by default, all) in the client's log, in another `log`, or in all
        with a `log_prefix`. A failing event is retried until it succeeds, and holds up
        only its log; so do expired events without `on_missing`. For a connection without DB-API cursors,
        `query(connection, sql)` returns a statement's rows.
        """
        handlers = Handlers(handler, on_erased, on_missing)
        return self._projection(name, transaction, handlers, filter, log, log_prefix, query, Executor())

    def _projection(
        self,
        name: str,
        transaction: Callable[[], object],
        handlers: Handlers,
        filter: Filter | None,
        log: str | None,
        log_prefix: str | None,
        query: Callable[[Any, str], Any] | None,
        executor: Executor,
    ) -> AsyncProjection:
        at_most_one(log=log, log_prefix=log_prefix)
        if filter is not None and to_filter(filter).HasField("with_fields"):
            advice = "select the event types, and test the value in the handler"
            raise invalid("filter", f"a projection cannot filter by a field index: {advice}")
        if not callable(handlers.event):
            raise invalid("handler", "must be callable")
        transactions = Transactions(transaction, query, executor)
        return AsyncProjection(
            name, self.log, self if log is None else self.log(log), log_prefix, filter, handlers, transactions
        )

    async def close(self) -> None:
        """Stops consumers and projections gracefully, waits for pending appends, and closes the connections.

        Other open calls and later ones raise `ClientClosedError`. Do not call it from a handler, which it waits for.
        """
        try:
            for stop in self._cluster.workers.values():
                stop()
            if self._cluster.workers:
                await asyncio.wait(self._cluster.workers)
            # Lets appends begin whose tasks are scheduled.
            await asyncio.sleep(0)
            self._cluster.draining = True
            if appends := [result for log in list(self._handles.values()) for result in log._appender.open]:
                await asyncio.wait(appends)
        finally:
            await self._cluster.close()
        if tasks := [log._appender.task for log in list(self._handles.values()) if log._appender.task]:
            await asyncio.wait(tasks)

    async def __aenter__(self) -> "AsyncClient":
        return self

    async def __aexit__(self, *error: object) -> None:
        await self.close()
