"""Finds the fields that a payload lacks, and whose default is another value each time, such as an id or the time."""

import time
from collections.abc import Callable, Iterator
from datetime import date, timedelta
from functools import lru_cache
from typing import Any

from .classes import Field, fields_of, fields_set, normalize, paired
from .round_trip import difference


def generated_fields(decoded: Any, members: Any) -> Iterator[Field]:
    """Those of the object itself."""
    for field in fields_of(decoded.__class__):
        if field.factory and not _is_given(decoded, field, members) and _varies(decoded.__class__, field.name):
            yield field


def first_generated(decoded: Any, members: Any, decode_again: Callable[[], object], compares: bool) -> str | None:
    """Returns the path of one at any depth. With `compares`, it also finds values that validators generate."""
    for one, value, path in paired(decoded, members, "data"):
        if isinstance(value, list):
            compares |= any(isinstance(item, (dict, list)) for item in value)
        elif field := next(generated_fields(one, value), None):
            return f"{path}.{field.name}"
    found = difference(decoded, decode_again(), "data") if compares else None
    return found.path if found else None


def first_current_time(decoded: Any, members: Any) -> str | None:
    """Returns the path of a default that looks like the current day or second, which two reads in a row do not show."""
    for one, value, path in paired(decoded, members, "data"):
        for field in fields_of(one.__class__):
            if field.factory and not _is_given(one, field, value) and _is_current(getattr(one, field.name, None)):
                return f"{path}.{field.name}"
    return None


def _is_current(value: object) -> bool:
    if isinstance(value, int | float):
        return any(abs(value - time.time() * unit) < 86_400 * unit for unit in (1, 1000))
    days = (date.today() + timedelta(days) for days in (-1, 0, 1))
    return isinstance(value, date | str) and str(value).startswith(tuple(map(str, days)))


def _is_given(decoded: Any, field: Field, members: Any) -> bool:
    if (names := fields_set(decoded)) is not None:
        return field.name in names
    # A dataclass inside a model follows the model's alias generator.
    spellings = {field.name, *field.read_as}
    return not spellings.isdisjoint(members) or normalize(field.name) in map(normalize, members)


@lru_cache(1024)
def _varies(kind: Any, name: str) -> bool:
    factory = next(field.factory for field in fields_of(kind) if field.name == name and field.factory)
    try:
        first = factory()
    except TypeError:  # It takes the other fields.
        return False
    time.sleep(0.001)  # Once per field, so that a clock advances.
    return difference(first, factory(), "default") is not None
