"""Asks the driver what SQLite cannot tell in SQL."""

import contextlib
import inspect
from typing import Any

from .._waiting import resolve


async def driver_connection(connection: Any) -> Any:
    """The sqlite3 or aiosqlite connection behind one of SQLAlchemy, Django or peewee, or a cursor. None if unknown."""
    with contextlib.suppress(Exception):
        # SQLAlchemy has the most layers: a session, its connection and the pool's proxy.
        for _ in range(3):
            connection = getattr(connection, "sync_connection", connection)
            connection = getattr(connection, "driver_connection", connection)
            if hasattr(connection, "total_changes"):
                return connection
            connection = connection.connection
            if inspect.ismethod(connection):
                connection = await resolve(connection())
    return None


def in_transaction(driver: Any) -> bool:
    """False if the connection is closed, or has `autocommit=False`, with which each commit begins a transaction."""
    with contextlib.suppress(Exception):
        return bool(driver.in_transaction) and getattr(driver, "autocommit", None) is not False
    return False
