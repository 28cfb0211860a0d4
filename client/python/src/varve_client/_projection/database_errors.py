"""Tells a fault of the database from one of an event."""

import asyncio
import re

from .._errors import causes

# SQL states: no connection, a rollback, no resources, a timeout or shutdown, a standby, or a missing migration.
_POSTGRES = re.compile(r"08\d{3}|(40|53|57|58)[\dP]\d\d|55P03|25006|42P01|42703|42501")
_SQLITE = re.compile(r"database (table )?is locked|disk is full|no such (table|column)|has no column named")
_CLOSED = re.compile(r"connection (is|already) closed")


def is_database_fault(error: BaseException) -> bool:
    """Whether an error or one of its causes reports the database's condition, and not an event's content."""
    return any(_POSTGRES.fullmatch(_state(one)) if _state(one) else _SQLITE.search(str(one)) for one in causes(error))


def is_network_fault(error: BaseException) -> bool:
    """Whether an error or one of its causes is a timeout or a lost connection, of the database or any other service."""
    return any(not _state(one) and _is_network_fault(one) for one in causes(error))


def _state(error: BaseException) -> str:
    return str(getattr(error, "sqlstate", None) or getattr(error, "pgcode", None) or "")


def _is_network_fault(error: BaseException) -> bool:
    kind = type(error)
    return (
        isinstance(error, TimeoutError | asyncio.TimeoutError | ConnectionError)
        or (kind.__name__ == "OperationalError" and kind.__module__.startswith("psycopg"))
        or bool(_CLOSED.search(str(error)))
    )
