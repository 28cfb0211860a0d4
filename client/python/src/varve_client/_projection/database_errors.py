"""Tells a fault of the database from one of an event."""

import re

from .._errors import causes

# SQL states: no connection, a rollback, no resources, a timeout or shutdown, a standby, or a missing migration.
_POSTGRES = re.compile(r"08\d{3}|(40|53|57|58)[\dP]\d\d|55P03|25006|42P01|42703|42501")
_SQLITE = re.compile(r"database (table )?is locked|disk is full|no such (table|column)|has no column named")


def is_database_fault(error: BaseException) -> bool:
    """Whether an error or one of its causes comes from the database's condition, and not from an event's content."""
    return any(
        _POSTGRES.fullmatch(str(getattr(one, "sqlstate", getattr(one, "pgcode", "")))) or _SQLITE.search(str(one))
        for one in causes(error)
    )
