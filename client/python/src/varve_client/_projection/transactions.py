"""Runs a projection's work in the application's transactions, and refuses those that cannot be trusted."""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from concurrent.futures import Future
from typing import Any, NoReturn, TypeVar

from .._errors import FailedPreconditionError, invalid
from .._waiting import resolve

T = TypeVar("T")

# The open transactions of this process's projections, with their owners and their ends.
_open: dict[object, tuple["Transactions", Future[None]]] = {}


class Executor:
    """Decides where transactions run. This one is for asyncio."""

    async def run(self, work: Coroutine[Any, Any, T], detached: bool) -> T:
        """The caller of `detached` work must be able to leave before it ends."""
        return await work

    async def wait(self, future: Future[None]) -> None:
        """Waits inside a transaction."""
        await asyncio.shield(asyncio.wrap_future(future))


class Transactions:
    """Runs one transaction at a time, because the application may have only one connection."""

    def __init__(self, begin: Callable[[], Any], query: Callable[[Any, str], Any] | None, executor: Executor) -> None:
        if not callable(begin):
            raise invalid("transaction", "must be a function that returns a context manager, such as pool.connection")
        #: False for an object that only polls checkpoints, which needs no transaction of its own.
        self.writes = False
        self._begin, self._query, self._executor = begin, query or _query_cursor, executor
        self._lock = asyncio.Lock()
        self._is_postgres: bool | None = None
        self._refusal: str | None = None

    def refuse(self, reason: str) -> NoReturn:
        """A refusal is permanent, because the connection may show uncommitted checkpoints from now on."""
        self._refusal = reason
        raise invalid("transaction", reason)

    def raise_if_refused(self) -> None:
        if self._refusal:
            self.refuse(self._refusal)

    async def run(self, work: Callable[[Any], Awaitable[T]], detached: bool = False) -> T:
        async with self._lock:
            self.raise_if_refused()
            return await self._executor.run(self._transact(work), detached)

    async def rows(self, connection: Any, sql: str) -> list[Any]:
        rows = await resolve(self._query(connection, sql))
        return [list(row.values() if isinstance(row, Mapping) else row) for row in rows]

    async def write(self, connection: Any, sql: str) -> list[Any]:
        """Runs an UPDATE or DELETE, and returns a receipt for `confirm`, which is empty if no row matched."""
        ids = "txid_current() AS top, CAST(xmin AS TEXT) AS own" if self._is_postgres else "0 AS top, 0 AS own"
        return await self.rows(connection, f"{sql} RETURNING {ids}")

    async def confirm(self, receipt: list[Any]) -> None:
        """A write in a savepoint has an id of its own, and its enclosing transaction may still be open."""
        [(top, own)] = receipt
        if int(top) % 2**32 == int(own):
            return
        [(status,)] = await self.run(lambda connection: self.rows(connection, f"SELECT txid_status({top})"))
        if status == "in progress":
            self.refuse("does not commit: it is only a savepoint, because its connection was already in a transaction")
        if status != "committed":
            raise FailedPreconditionError("the transaction was rolled back without an exception")

    async def _transact(self, work: Callable[[Any], Awaitable[T]]) -> T:
        # Awaiting something that is also a context manager, such as asyncpg's `acquire()`, would skip its release.
        if not hasattr(context := self._begin(), "__aenter__"):
            context = await resolve(context)
        with contextlib.ExitStack() as after_end:
            async with contextlib.AsyncExitStack() as stack:
                if hasattr(context, "__aenter__"):
                    connection = await stack.enter_async_context(context)
                else:
                    connection = stack.enter_context(context)
                await self._claim(connection, stack, after_end)
                return await work(connection)
        raise FailedPreconditionError("the transaction's context manager has suppressed an exception")

    async def _claim(
        self, connection: Any, before_end: contextlib.AsyncExitStack, after_end: contextlib.ExitStack
    ) -> None:
        """Refuses a transaction that another projection is in, before anything is written."""
        if (key := await self._identify(connection)) is None:
            return
        owner, ended = _open.setdefault(key, (self, Future()))
        if owner is self:
            after_end.callback(ended.set_result, None)
            # SQLite's key is the connection, which a pool may hand on as soon as the transaction ends.
            (after_end if self._is_postgres else before_end).callback(_open.pop, key)
        elif self.writes or owner.writes:
            reason = "shares its connection with another projection; give each its own, or use a pool"
            self._refusal = owner._refusal = reason
            # Raising now would roll back the owner's batch halfway.
            await self._executor.wait(ended)
            self.refuse(reason)
        if self.writes and await self._identify(connection) != key:
            self.refuse(
                "does not roll back: its statements commit singly; is the connection in autocommit mode, or shared?"
            )

    async def _identify(self, connection: Any) -> object:
        """Asks the database where possible, because one object can stand for many connections, as in Django."""
        if self._is_postgres is None:
            self._is_postgres = await self.rows(connection, "SELECT CAST(1 = 1 AS TEXT)") == [["true"]]
        if self._is_postgres:
            return (await self.rows(connection, "SELECT concat(pg_backend_pid(), ' ', now())"))[0][0]
        return id(connection) if hasattr(connection, "total_changes") else None


async def _query_cursor(connection: Any, sql: str) -> Any:
    if not hasattr(connection, "cursor"):
        raise invalid("query", f"is required, because a {type(connection).__name__} has no cursor()")
    cursor = await resolve(connection.cursor())
    try:
        await resolve(cursor.execute(sql))
        return await resolve(cursor.fetchall())
    finally:
        await resolve(cursor.close())
