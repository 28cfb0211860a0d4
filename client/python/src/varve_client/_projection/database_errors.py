"""Tells a fault of the database from one of an event."""

import asyncio
import re

from .._errors import causes

# SQL states: no connection, a rollback, no resources, a timeout or shutdown, a standby, or a missing migration.
_POSTGRES = re.compile(r"08\d{3}|(40|53|57|58)[\dP]\d\d|55P03|25006|42P01|42703|42501")
# Those of SQLite, and of a connection that has been lost before.
_MESSAGES = re.compile(
    r"database (table )?is locked|disk is full|no such (table|column)|has no column named"
    r"|connection (is|already) closed"
)


def is_database_fault(error: BaseException) -> bool:
    """Whether an error or one of its causes comes from the database's condition, and not from an event's content."""
    return any(map(_is_fault, causes(error)))


def _is_fault(error: BaseException) -> bool:
    if state := getattr(error, "sqlstate", None) or getattr(error, "pgcode", None):
        return bool(_POSTGRES.fullmatch(str(state)))
    # Drivers report their own timeouts and lost connections without a SQL state.
    kind = type(error)
    return (
        isinstance(error, TimeoutError | asyncio.TimeoutError | ConnectionError)
        or (kind.__name__ == "OperationalError" and kind.__module__.startswith("psycopg"))
        or bool(_MESSAGES.search(str(error)))
    )
