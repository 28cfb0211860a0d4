"""Finds the values that JSON does not preserve."""

from collections.abc import Mapping
from dataclasses import fields, is_dataclass
from datetime import datetime, timezone
from decimal import Decimal
from typing import Any

from .models import is_model


def difference(written: Any, read: Any, path: str) -> str | None:
    """Returns the path of the first value that differs. A list equals a tuple, and a float its Decimal."""
    parts: list[tuple[object, Any, Any]]
    if (names := _stored_fields(type(written))) is not None and type(read) is type(written):
        parts = [(name, getattr(written, name), getattr(read, name)) for name in names]
    elif isinstance(written, Mapping) and isinstance(read, Mapping) and written.keys() == read.keys():
        parts = [("*", written[key], read[key]) for key in written]
    elif isinstance(written, list | tuple) and isinstance(read, list | tuple) and len(written) == len(read):
        parts = [(index, item, read[index]) for index, item in enumerate(written)]
    elif isinstance(written, datetime) and isinstance(read, datetime) and written.tzinfo and read.tzinfo:
        # In the hour that daylight saving repeats, times of different zones are never equal.
        return None if written.astimezone(timezone.utc) == read.astimezone(timezone.utc) else path
    elif names is None and (written == read or (isinstance(written, float) and Decimal(str(written)) == read)):
        return None
    else:
        return path
    return next(filter(None, (difference(one, other, f"{path}.{name}") for name, one, other in parts)), None)


def _stored_fields(kind: Any) -> list[str] | None:
    if is_dataclass(kind):
        return [field.name for field in fields(kind)]
    if not is_model(kind):
        return None
    declared = kind.model_fields if hasattr(kind, "model_fields") else kind.__fields__
    return [name for name, field in declared.items() if not getattr(field, "field_info", field).exclude]
