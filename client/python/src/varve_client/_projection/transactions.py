"""Runs a read model's work in the application's transactions, and refuses those that cannot be trusted."""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable, Coroutine
from concurrent.futures import Future
from contextvars import ContextVar
from dataclasses import dataclass, field
from functools import partial
from typing import Any, NoReturn, TypeVar

from .._clock import monotonic
from .._errors import FailedPreconditionError, invalid
from .._waiting import Wakeup, resolve
from . import drivers

T = TypeVar("T")

_ONLY_A_SAVEPOINT = "does not commit: it is only a savepoint, because its connection was already in a transaction"


@dataclass
class _Use:
    """One call of the application's transaction function. Only polls have a deadline."""

    owner: "Transactions"
    deadline: float | None
    ending: bool = False
    ended: Future[None] = field(default_factory=Future)

    @property
    def writes(self) -> bool:
        return self.deadline is None

    def time_left(self) -> float | None:
        return None if self.deadline is None else max(0, self.deadline - monotonic())


# The open transactions of this process's read models.
_open: dict[object, _Use] = {}
_enclosing: ContextVar[_Use | None] = ContextVar("enclosing", default=None)


class Executor:
    """Decides where transactions run. This one is for asyncio."""

    async def run(self, work: Coroutine[Any, Any, T]) -> T:
        return await work

    async def on_loop(self, work: Coroutine[Any, Any, T]) -> T:
        """Calls the cluster from inside a transaction."""
        return await work

    async def wait(self, future: Future[None], timeout: float | None) -> None:
        """Waits inside a transaction. A timeout is no error."""
        await asyncio.wait([asyncio.wrap_future(future)], timeout=timeout)


class Transactions:
    def __init__(self, begin: Callable[[], Any], query: Callable[[Any, str], Any] | None) -> None:
        if not callable(begin):
            raise invalid("transaction", "must be a function that returns a context manager, such as pool.connection")
        self._begin, self._query = begin, query or drivers.query_cursor
        #: The blocking client replaces it.
        self.executor = Executor()
        self._polls = 0
        self._poll_ended = Wakeup()
        self._is_postgres: bool | None = None
        self._refusal: str | None = None

    def refuse(self, reason: str) -> NoReturn:
        """A refusal is permanent, because the connection may show uncommitted checkpoints from now on."""
        self._refusal = reason
        raise invalid("transaction", reason)

    def raise_if_refused(self) -> None:
        if self._refusal:
            self.refuse(self._refusal)

    async def run(self, work: Callable[[Any], Awaitable[T]]) -> T:
        """Waits for polls that began before the read model ran, because there may be only one connection."""
        while self._polls:
            await self._poll_ended.wait(1)
        return await self.executor.run(self._transact(work, _Use(self, None)))

    async def poll(self, sql: str, deadline: float) -> list[Any]:
        """Never abandons or cancels its transaction, because the caller may use the same connection next."""

        async def work(connection: Any) -> list[Any]:
            if not self._is_postgres:
                return await self.rows(connection, sql)
            millis = drivers.millis_until(deadline)
            [(before, _)] = await self.rows(
                connection, f"SELECT current_setting('lock_timeout'), set_config('lock_timeout', '{millis}', true)"
            )
            rows = await self.rows(connection, sql)
            # This may be a savepoint in the caller's transaction, which would keep the setting.
            await self.rows(connection, f"SELECT set_config('lock_timeout', '{before}', true)")
            return rows

        self._polls += 1
        try:
            return await self.executor.run(self._transact(work, _Use(self, deadline)))
        finally:
            self._polls -= 1
            self._poll_ended.set()

    def on_loop(self, work: Coroutine[Any, Any, T]) -> Awaitable[T]:
        return self.executor.on_loop(work)

    async def rows(self, connection: Any, sql: str) -> list[Any]:
        return drivers.to_lists(await resolve(self._query(connection, sql)))

    async def write(self, connection: Any, sql: str) -> list[Any]:
        """Runs an UPDATE or DELETE, and returns a receipt for `confirm`, which is empty if no row matched."""
        ids = "txid_current() AS top, CAST(xmin AS TEXT) AS own" if self._is_postgres else "1"
        return await self.rows(connection, f"{sql} RETURNING {ids}")

    async def has_ended(self, connection: Any) -> bool:
        """Whether a handler has committed or rolled back. On SQLite, a later write hides that."""
        if self._is_postgres:
            return _open.get(await self._identify(connection)) is not _enclosing.get()
        return not getattr(await drivers.unwrap(connection), "in_transaction", True)

    async def count_writes(self, connection: Any) -> int:
        """A number that a handler's first write in this transaction raises."""
        tables = "SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid() AND mode = 'RowExclusiveLock'"
        [(count,)] = await self.rows(connection, tables if self._is_postgres else "SELECT total_changes()")
        return int(count)

    async def confirm(self, receipt: list[Any]) -> None:
        """A write in a savepoint has an id of its own, and its enclosing transaction may still be open."""
        if not self._is_postgres:
            return await self._confirm_sqlite()
        [(top, own)] = receipt
        if int(top) % 2**32 == int(own):
            return
        [(status,)] = await self.run(lambda connection: self.rows(connection, f"SELECT txid_status({top})"))
        if status == "in progress":
            self.refuse(_ONLY_A_SAVEPOINT)

    async def _confirm_sqlite(self) -> None:
        """SQLite has no transaction ids, but resets `defer_foreign_keys` whenever a transaction really ends."""

        async def swap(value: int, connection: Any) -> int:
            [(before,)] = await self.rows(connection, "SELECT * FROM pragma_defer_foreign_keys")
            # Some libraries run a statement that has no result, and then raise.
            with contextlib.suppress(Exception):
                await self.rows(connection, f"PRAGMA defer_foreign_keys = {value}")
            # Resets it if the driver begins transactions only for writes.
            await self.rows(connection, "SELECT 1 FROM sqlite_master LIMIT 1")
            return int(before)

        await self.run(partial(swap, 1))
        # Both values must survive, because the application may set one itself.
        for value in (0, 1, 0):
            if await self.run(partial(swap, value)) == value:
                return
        self.refuse(_ONLY_A_SAVEPOINT)

    async def _transact(self, work: Callable[[Any], Awaitable[T]], use: _Use) -> T:
        self.raise_if_refused()
        # Awaiting something that is also a context manager, such as asyncpg's `acquire()`, would skip its release.
        if not hasattr(context := self._begin(), "__aenter__"):
            context = await resolve(context)
        with contextlib.ExitStack() as after_end:
            async with contextlib.AsyncExitStack() as stack:
                if hasattr(context, "__aenter__"):
                    connection = await stack.enter_async_context(context)
                else:
                    connection = stack.enter_context(context)
                if use.deadline is not None:
                    await stack.enter_async_context(drivers.statement_deadline(connection, use.deadline))
                await self._claim(connection, use, after_end)
                after_end.callback(_enclosing.set, _enclosing.get())
                _enclosing.set(use)
                try:
                    return await work(connection)
                finally:
                    use.ending = True
        raise FailedPreconditionError("the transaction's context manager has suppressed an exception")

    async def _claim(self, connection: Any, use: _Use, after_end: contextlib.ExitStack) -> None:
        """Refuses a transaction that another read model is in, before anything is written."""
        if (key := await self._identify(connection)) is None:
            return
        while (other := _open.setdefault(key, use)) is not use:
            # A poll may overlap another, or be part of a handler.
            if not use.writes and (not other.writes or other is _enclosing.get()):
                return
            # SQLite's key is the connection, which a pool may hand on while its last user is still returning.
            if self._is_postgres or not other.ending:
                reason = "shares its connection with another read model; give each its own, or use a pool"
                self._refusal = other.owner._refusal = reason
            # Raising now would roll back the other's batch halfway.
            await self.executor.wait(other.ended, use.time_left())
            self.raise_if_refused()
            if not other.ended.done():
                raise TimeoutError("another read model is using the connection")
        after_end.callback(use.ended.set_result, None)
        after_end.callback(_open.pop, key)
        if use.writes and await self._identify(connection) != key:
            self.refuse(
                "does not roll back: its statements commit singly; is the connection in autocommit mode, or shared?"
            )

    async def _identify(self, connection: Any) -> object:
        """Asks the database where possible, because one object can stand for many connections, as in Django."""
        if self._is_postgres is None:
            self._is_postgres = await self.rows(connection, "SELECT CAST(1 = 1 AS TEXT)") == [["true"]]
        if self._is_postgres:
            return (await self.rows(connection, "SELECT concat(pg_backend_pid(), ' ', now())"))[0][0]
        driver = await drivers.unwrap(connection)
        return None if driver is None else id(driver)
