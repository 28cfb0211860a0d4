"""Asks database drivers for what SQL cannot do."""

import asyncio
import contextlib
import inspect
import math
import socket
import threading
from collections.abc import AsyncIterator, Iterable, Iterator, Mapping
from typing import Any

from .._clock import monotonic
from .._errors import invalid
from .._waiting import resolve

# Lets a healthy server report its lock timeout, or answer a poll that began just before the deadline.
_GRACE_SECONDS = 2
# By connection id, the poll that will restore SQLite's busy timeout.
_shortened: dict[int, object] = {}


async def query_cursor(connection: Any, sql: str) -> Any:
    if not hasattr(connection, "cursor"):
        raise invalid("query", f"is required, because a {type(connection).__name__} has no cursor()")
    cursor = await resolve(connection.cursor())
    try:
        await resolve(cursor.execute(sql))
        return await resolve(cursor.fetchall())
    finally:
        await resolve(cursor.close())


async def flush(connection: Any) -> None:
    """A SQLAlchemy session holds back writes, and caches rows. An event's result must not depend on its batch."""
    if hasattr(connection, "expire_all"):
        await resolve(connection.flush())
        connection.expire_all()


def to_lists(rows: Iterable[Any]) -> list[Any]:
    return [list(row.values() if isinstance(row, Mapping) else row) for row in rows]


def millis_until(deadline: float) -> int:
    """In the range of both databases' timeouts, where 0 has another meaning."""
    return math.ceil(min(max(1, (deadline - monotonic()) * 1000), 2**31 - 1))


async def unwrap(connection: Any, deadline: float = math.inf) -> Any:
    """The driver's connection behind one of SQLAlchemy, Django or peewee, or a cursor. None if unknown."""
    try:
        # SQLAlchemy has the most layers: a session, its connection and the pool's proxy.
        for _ in range(3):
            connection = getattr(connection, "sync_connection", connection)
            connection = getattr(connection, "driver_connection", connection)
            if any(hasattr(connection, name) for name in ("total_changes", "fileno", "terminate")):
                return connection
            connection = getattr(connection, "connection", None)
            if inspect.ismethod(connection):
                connection = await resolve(connection())
    except Exception:
        # A session connects here, and its first statement would wait as long again.
        if monotonic() >= deadline:
            raise
    return None


@contextlib.asynccontextmanager
async def statement_deadline(connection: Any, deadline: float) -> AsyncIterator[None]:
    """Makes a hung statement fail. An abandoned one would go on using a connection that the caller may use next."""
    driver = await unwrap(connection, deadline)
    seconds = millis_until(deadline) / 1000 + _GRACE_SECONDS
    async with contextlib.AsyncExitStack() as stack:
        if hasattr(driver, "total_changes"):  # sqlite3 and aiosqlite
            if _shortened.setdefault(id(driver), stack) is stack:
                stack.callback(_shortened.pop, id(driver))
                [(before,)] = to_lists(await query_cursor(driver, "PRAGMA busy_timeout"))
                if (millis := millis_until(deadline)) < before:
                    stack.push_async_callback(query_cursor, driver, f"PRAGMA busy_timeout = {before}")
                    await query_cursor(driver, f"PRAGMA busy_timeout = {millis}")
        elif hasattr(driver, "fileno"):  # psycopg
            stack.enter_context(_disconnect_after(seconds, driver.fileno()))
        elif hasattr(driver, "terminate"):  # asyncpg
            stack.callback(asyncio.get_running_loop().call_later(seconds, driver.terminate).cancel)
        yield


@contextlib.contextmanager
def _disconnect_after(seconds: float, descriptor: int) -> Iterator[None]:
    """The driver sees a network failure, whereas closing its connection under a statement could crash it."""

    def disconnect() -> None:
        with contextlib.suppress(OSError):
            duplicate.shutdown(socket.SHUT_RDWR)

    # The driver may close its descriptor, whose number would then be reused.
    with socket.socket(fileno=socket.dup(descriptor)) as duplicate:
        timer = threading.Timer(seconds, disconnect)
        timer.daemon = True
        timer.start()
        try:
            yield
        finally:
            timer.cancel()
            timer.join()
