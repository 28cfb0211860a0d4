"""Supports the models of pydantic 1 and 2 without importing it."""

import contextlib
import math
import re
from collections import defaultdict
from collections.abc import Callable, Iterator, Sequence
from copy import deepcopy
from dataclasses import asdict, is_dataclass
from datetime import timedelta
from decimal import Decimal
from functools import partial
from typing import Any, Protocol

from .classes import extra_of, fields_of, is_model, root_of
from .durations import parse_duration


class Model(Protocol):
    @classmethod
    def parse_obj(cls, obj: Any) -> Any: ...


class Unordered(list[object]):
    """The items of a set, whose JSON forms need not be hashable."""


def dump_model(model: Any) -> object:
    """Returns the model's JSON form, except for the values that pydantic would not write faithfully."""
    if hasattr(model, "model_dump"):
        dump = model.model_dump
    elif hasattr(model, "__pydantic_serializer__"):
        dump = partial(model.__pydantic_serializer__.to_python, model)
    else:
        members = _python_form(model, lambda: (found := model.dict(by_alias=True)).get("__root__", found))
        return _apply_encoders(members, model.__config__.json_encoders)
    dump = partial(dump, by_alias=True, round_trip=True)
    return _restore(dump(mode="json"), _python_form(model, dump))


def _python_form(model: Any, dump: Callable[[], object]) -> object:
    try:
        return dump()
    except TypeError:  # pydantic turns the objects in a set into dicts, which a set cannot hold.
        return _unpack(model)


def _unpack(value: Any) -> object:
    if (root := root_of(value)) is not value:
        return _unpack(root)
    if is_dataclass(kind := value.__class__) or is_model(kind):
        stored = {one.written_as: getattr(value, one.name) for one in fields_of(kind) if not one.is_excluded}
        return _unpack(stored | extra_of(value))
    if isinstance(value, dict):
        return {key: _unpack(item) for key, item in value.items()}
    if isinstance(value, (list, tuple, set, frozenset)):
        return (list if isinstance(value, (list, tuple)) else Unordered)(map(_unpack, value))
    return value


def _apply_encoders(value: Any, encoders: dict[type, Callable[[Any], object]]) -> object:
    """As pydantic 1 does in `json()`, which would round a Decimal."""
    if not encoders or isinstance(value, (str, int, float)):
        return value
    if isinstance(value, dict):
        return {key: _apply_encoders(item, encoders) for key, item in value.items()}
    if isinstance(value, (list, tuple, set, frozenset)):
        items = [_apply_encoders(item, encoders) for item in value]
        return Unordered(items) if isinstance(value, (set, frozenset, Unordered)) else items
    for base in type(value).__mro__:
        if base in encoders:
            return encoders[base](value)
    if is_dataclass(type(value)):
        return _apply_encoders(asdict(value), encoders)
    return value


def _restore(dumped: Any, original: Any) -> object:
    """Puts back Decimals, which pydantic 2 quotes, and the values that it loses, so that the encoder refuses them."""
    if isinstance(dumped, dict) and isinstance(original, dict):
        # A key that is not a str has changed, but has kept its place.
        originals = dict(zip(dumped, original.values(), strict=False)) | original
        return {key: _restore(item, originals.get(key)) for key, item in dumped.items()}
    if isinstance(dumped, list) and isinstance(original, (set, frozenset)):
        originals = {str(item): item for item in original}
        return Unordered(_restore(item, originals.get(str(item))) for item in dumped)
    if isinstance(dumped, list) and isinstance(original, Sequence) and len(dumped) == len(original):
        return (Unordered if isinstance(original, Unordered) else list)(map(_restore, dumped, original))
    quoted = isinstance(original, Decimal) and dumped == str(original)
    # Java's Duration has no years.
    in_years = isinstance(original, timedelta) and isinstance(dumped, str) and re.match(r"-?P\d+Y", dumped)
    masked = hasattr(original, "get_secret_value") and dumped == "**********"
    nulled = isinstance(original, float) and not math.isfinite(original) and dumped is None
    return original if quoted or in_years or masked or nulled or isinstance(original, Iterator) else dumped


def load_model(kind: Any, value: object) -> object:
    if not hasattr(kind, "__pydantic_validator__"):
        return kind.parse_obj(value)
    validate = getattr(kind, "model_validate", None) or kind.__pydantic_validator__.validate_python
    # A validator may change its input, and a second attempt must not see that.
    copies: dict[int, Any] = {}
    try:
        # A strict model would reject the strings that JSON has for UUIDs and times.
        return validate(deepcopy(value, copies), strict=False)
    except ValueError as failure:
        errors = defaultdict(list)
        for error in failure.errors() if hasattr(failure, "errors") else ():
            errors[id(error["input"])].append(error)
        with contextlib.suppress(ValueError):
            return validate(_adapt(value, lambda part: errors[id(copies.get(id(part), part))]), strict=False)
        raise


def _adapt(value: Any, errors_of: Callable[[object], list[Any]]) -> object:
    """Converts what pydantic 2 has rejected only for its form: fractions, and Java's nulls, zone ids and durations."""
    own = errors_of(value)
    reasons = {error["type"] for error in own}
    if isinstance(value, dict):
        omitted = dict.fromkeys(error["loc"][-1] for error in own if error["type"] == "missing")
        return omitted | {key: _adapt(item, errors_of) for key, item in value.items()}
    if isinstance(value, list):
        return [_adapt(item, errors_of) for item in value]
    if isinstance(value, Decimal) and reasons & {"enum", "literal_error", "invalid-json-value"}:
        return float(value)
    if isinstance(value, str) and reasons & {"datetime_parsing", "datetime_from_date_parsing"}:
        return value.partition("[")[0]
    if isinstance(value, str) and "time_delta_parsing" in reasons:
        return parse_duration(value)
    return value
