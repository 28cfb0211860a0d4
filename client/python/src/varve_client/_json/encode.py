"""Writes payloads. The bytes must stay the same across releases: the log compares a retry with its first attempt."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import Field, fields, is_dataclass
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from typing import Any, ClassVar, Protocol, TypeAlias
from uuid import UUID

from .._errors import invalid
from .classes import is_model
from .durations import write_duration
from .models import Model, Unordered, dump_model


class _Dataclass(Protocol):
    __dataclass_fields__: ClassVar[dict[str, Field[Any]]]


#: Bytes are stored as they are, a str as UTF-8, and a dict, list, dataclass or pydantic model as JSON.
Payload: TypeAlias = bytes | str | Mapping[str, Any] | Sequence[Any] | _Dataclass | Model

_CONVERT_IT = "convert it first, or make it a dataclass"
_encode_plain = json.JSONEncoder(separators=(",", ":"), ensure_ascii=False, allow_nan=False).encode


def to_bytes(field: str, payload: object) -> bytes:
    if isinstance(payload, (bytes, bytearray, memoryview)):
        return bytes(payload)
    kind = type(payload)
    if not (isinstance(payload, (dict, str, Mapping, Sequence)) or is_dataclass(kind) or is_model(kind)):
        raise invalid(field, f"must be bytes, a str, dict, list, dataclass or pydantic model, but is {kind.__name__}")
    try:
        return (payload if isinstance(payload, str) else _encode(payload)).encode()
    except (TypeError, ValueError, RecursionError) as error:
        remedy = f"; {_CONVERT_IT}" if "Unable to serialize unknown type" in str(error) else ""  # pydantic 2
        raise invalid(field, f"cannot be encoded: {error}{remedy}") from error


def _encode(payload: object) -> str:
    # The standard encoder is much faster, but no hook lets it write a Decimal as a number.
    try:
        return _encode_plain(payload)
    except TypeError:
        return _write(payload)


def _write(value: Any) -> str:
    if value is None or isinstance(value, (str, int, float)):
        return _encode_plain(value)
    if isinstance(value, Decimal):
        if not value.is_finite():
            raise ValueError(f"JSON has no {value}")
        return str(value)
    if isinstance(value, UUID):
        return f'"{value}"'
    if isinstance(value, (date, time)):
        return f'"{value.isoformat()}"'.replace('+00:00"', 'Z"')
    if isinstance(value, timedelta):
        return f'"{write_duration(value)}"'
    if isinstance(value, Enum):
        return _write(value.value)
    if isinstance(value, Mapping):
        return "{" + ",".join(f"{_write_key(key)}:{_write(item)}" for key, item in value.items()) + "}"
    if isinstance(value, (set, frozenset, Unordered)):
        # A set's order differs between processes.
        return "[" + ",".join(sorted(map(_write, value))) + "]"
    if isinstance(value, (list, tuple)):
        return "[" + ",".join(map(_write, value)) + "]"
    if is_model(type(value)):
        return _write(dump_model(value))
    if is_dataclass(type(value)):
        return _write({field.name: getattr(value, field.name) for field in fields(value)})
    raise TypeError(f"{type(value).__name__} has no JSON form; {_CONVERT_IT}")


def _write_key(key: object) -> str:
    written = _write(key)
    if written[0] in "[{":
        raise TypeError(f"{type(key).__name__} cannot be a key")
    return written if written[0] == '"' else f'"{written}"'
