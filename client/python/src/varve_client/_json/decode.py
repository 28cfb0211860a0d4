"""Converts parsed JSON, whose fractions are Decimals, to a given type."""

import contextlib
import json
import math
import re
from collections.abc import Collection, Mapping, Sequence, Set
from dataclasses import MISSING, fields, is_dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum
from functools import lru_cache
from types import NoneType, UnionType
from typing import Annotated, Any, Final, Literal, Union, get_args, get_origin, get_type_hints
from uuid import UUID

from .classes import fields_of, is_model, normalize
from .durations import parse_duration
from .ignored_fields import require_none_ignored
from .models import load_model
from .round_trip import UNION_ADVICE

_ARRAYS = {list: list, tuple: tuple, set: set, frozenset: frozenset, Sequence: list, Collection: list, Set: set}
_type_hints = lru_cache(1024)(get_type_hints)


def convert(value: Any, kind: Any, path: str) -> Any:
    """Raises `ValueError` if the value does not fit, and `TypeError` if the type is not supported."""
    origin, arguments = get_origin(kind) or kind, get_args(kind)
    if kind in (Any, object):
        return value
    if hasattr(kind, "__supertype__"):  # NewType
        return convert(value, kind.__supertype__, path)
    if hasattr(kind, "__value__"):  # The alias of a type statement
        return convert(value, kind.__value__, path)
    if origin in (Annotated, Final) and arguments:
        return convert(value, arguments[0], path)
    if origin in (Union, UnionType):
        return _to_union(value, arguments, path)
    if origin is Literal:
        return _to_literal(value, arguments, path)
    if origin is tuple and arguments and arguments[-1] is not ...:
        if len(_expect(value, path, list)) != len(arguments):
            raise ValueError(f"{path}: must have {len(arguments)} items, but has {len(value)}")
        return tuple(convert(item, arguments[index], f"{path}[{index}]") for index, item in enumerate(value))
    if origin in _ARRAYS:
        items, of = enumerate(_expect(value, path, list)), arguments[0] if arguments else Any
        return _ARRAYS[origin](convert(item, of, f"{path}[{index}]") for index, item in items)
    if origin in (dict, Mapping):
        members, (keys, of) = _expect(value, path, dict).items(), arguments or (Any, Any)
        return {_to_key(key, keys, f"a key of {path}"): convert(item, of, f"{path}[*]") for key, item in members}
    if arguments or not isinstance(kind, type):
        raise TypeError(f"{path}: cannot decode into {kind}")
    if is_model(kind):
        model = load_model(kind, value)
        require_none_ignored(model, value, path)
        return model
    if is_dataclass(kind):
        return _to_dataclass(_expect(value, path, dict), kind, path)
    return _to_scalar(value, kind, path)


def _expect(value: Any, path: str, *kinds: type) -> Any:
    if type(value) not in kinds:
        raise ValueError(f"{path}: must be {kinds[0].__name__}, but is {type(value).__name__}")
    return value


def _to_scalar(value: Any, kind: Any, path: str) -> Any:
    if kind in (str, int, bool, NoneType):
        return _expect(value, path, kind)
    try:
        if kind in (float, Decimal):
            number = kind(value if kind is Decimal and type(value) is str else _expect(value, path, Decimal, int))
            if not (math.isfinite(number) if kind is float else number.is_finite()):
                raise ValueError("not finite")
            return number
        if kind is UUID:
            return UUID(_expect(value, path, str))
        if kind is timedelta:
            return parse_duration(_expect(value, path, str))
        if issubclass(kind, datetime) and len(_expect(value, path, str)) <= len("2000-01-01"):
            raise ValueError("a date has no time")
        if issubclass(kind, (date, time)):
            return kind.fromisoformat(_to_python_iso(_expect(value, path, str)))
        if issubclass(kind, Enum):
            has_floats = isinstance(value, Decimal) and any(isinstance(member.value, float) for member in kind)
            return kind(float(value) if has_floats else value)
    except (ValueError, ArithmeticError):
        # The cause quotes the value, which must not outlive its erasure in an error message.
        raise ValueError(f"{path}: is not a valid {kind.__name__}") from None
    raise TypeError(f"{path}: cannot decode into {kind}")


def _to_python_iso(text: str) -> str:
    """Python 3.10 reads neither Z nor nanoseconds, and no version reads the zone id that follows Java's offset."""
    text = text.partition("[")[0].replace("Z", "+00:00")
    return re.sub(r"\.\d+", lambda fraction: fraction[0].ljust(7, "0")[:7], text)


def _to_literal(value: Any, options: tuple[Any, ...], path: str) -> Any:
    for option in options:
        with contextlib.suppress(ValueError):
            if _to_scalar(value, type(option), path) == option:
                return option
    raise ValueError(f"{path}: must be one of {options}")


def _to_key(key: str, kind: Any, path: str) -> Any:
    try:
        return convert(key, kind, path)
    except ValueError:
        # JSON quotes a key that is a number, a boolean or null.
        with contextlib.suppress(ValueError):
            return convert(json.loads(key, parse_float=Decimal), kind, path)
        raise


def _to_union(value: Any, kinds: tuple[Any, ...], path: str) -> Any:
    if type(value) in kinds:
        return value
    others = [kind for kind in kinds if kind is not NoneType]
    if len(others) == 1:
        return convert(value, others[0], path)
    matches = []
    for kind in others:
        with contextlib.suppress(ValueError):
            if (match := convert(value, kind, path)) not in matches:
                matches.append(match)
    are_classes = len(matches) > 1 and isinstance(value, dict) and not any(isinstance(one, dict) for one in matches)
    if are_classes:
        # A class ignores unknown properties, so one without fields fits every object.
        written = [{field.written_as for field in fields_of(type(one))} for one in matches]
        misfits = [(len(value.keys() - keys), keys != value.keys()) for keys in written]
        matches = [one for one, misfit in zip(matches, misfits, strict=True) if misfit == min(misfits)]
    if len(matches) != 1:
        advice = f"; {UNION_ADVICE}" if are_classes else ""
        raise ValueError(f"{path}: must fit exactly one type of its union, but fits {len(matches)}{advice}")
    return matches[0]


def _to_dataclass(members: dict[str, Any], kind: Any, path: str) -> Any:
    hints, arguments = _type_hints(kind), {}
    unknown = {normalize(name): name for name in members if name not in hints}
    for field in fields(kind):
        name, where = field.name, f"{path}.{field.name}"
        if name in members:
            arguments[name] = convert(members[name], hints[name], where)
        elif spelling := unknown.get(normalize(name)):
            raise ValueError(f"{where}: is spelled {spelling} in the payload")
        elif field.init and field.default is MISSING and field.default_factory is MISSING:
            # Java omits nulls.
            if hints[name] not in (Any, object) and NoneType not in get_args(hints[name]):
                raise ValueError(f"{where}: is missing")
            arguments[name] = None
    assigned = {one.name: arguments.pop(one.name) for one in fields(kind) if not one.init and one.name in arguments}
    decoded = kind(**arguments)
    for name, value in assigned.items():
        if getattr(decoded, name, MISSING) != value:
            object.__setattr__(decoded, name, value)  # The class may be frozen.
    return decoded
