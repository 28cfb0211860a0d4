"""Finds the values that JSON does not preserve."""

from collections.abc import Mapping
from dataclasses import is_dataclass
from datetime import datetime, timezone
from decimal import Decimal
from enum import Enum
from typing import Any, NamedTuple

from .classes import extra_of, fields_of, is_model

#: pydantic and the decoder of dataclasses both need it to choose among classes with the same fields.
UNION_ADVICE = "give each class of a union a Literal field that tells it apart"


class Difference(NamedTuple):
    path: str
    written: type
    read: type

    def describe(self) -> str:
        """Quotes no value, which must not outlive its erasure in an error message."""
        if self.written is self.read:
            return "as another value: declare an exact type, and let no validator or serializer change a valid value"
        advice = f", and {UNION_ADVICE}" if is_dataclass(self.read) or is_model(self.read) else ""
        return f"as {self.read.__name__} instead of {self.written.__name__}: declare its exact type{advice}"


def difference(written: Any, read: Any, path: str, enum_values: bool = False) -> Difference | None:
    """Returns the first value that differs. A list equals a tuple, and a float its Decimal.

    With `enum_values`, an enum equals its value: pydantic's `use_enum_values` does not convert a default.
    """
    parts: list[tuple[object, Any, Any]]
    kind: Any = type(written)
    found = Difference(path, kind, type(read))
    if is_dataclass(kind) or is_model(kind):
        if type(read) is not kind:
            return found
        parts = [
            (f.name, getattr(written, f.name), getattr(read, f.name)) for f in fields_of(kind) if not f.is_excluded
        ]
        parts.append(("*", extra_of(written), extra_of(read)))
        enum_values = _uses_enum_values(kind) if is_model(kind) else enum_values
    elif isinstance(written, Mapping) and isinstance(read, Mapping) and written.keys() == read.keys():
        parts = [("*", written[key], read[key]) for key in written]
    elif isinstance(written, list | tuple) and isinstance(read, list | tuple) and len(written) == len(read):
        parts = [(index, item, read[index]) for index, item in enumerate(written)]
    elif isinstance(written, set | frozenset) and isinstance(read, set | frozenset):
        lost = (all(difference(one, other, path, enum_values) for other in read) for one in written - read)
        return found if any(lost) or len(read) > len(written) else None
    elif isinstance(written, datetime) and isinstance(read, datetime) and written.tzinfo and read.tzinfo:
        # In the hour that daylight saving repeats, times of different zones are never equal.
        return None if written.astimezone(timezone.utc) == read.astimezone(timezone.utc) else found
    elif written == read or (isinstance(written, float) and Decimal(str(written)) == read):
        return None
    else:
        return None if enum_values and isinstance(written, Enum) and written.value == read else found
    differences = (difference(one, other, f"{path}.{name}", enum_values) for name, one, other in parts)
    return next(filter(None, differences), None)


def _uses_enum_values(kind: Any) -> bool:
    if config := getattr(kind, "model_config", None) or getattr(kind, "__pydantic_config__", None):
        return bool(config.get("use_enum_values"))
    return bool(getattr(getattr(kind, "__config__", None), "use_enum_values", False))
