"""A faster `deepcopy` for what states are usually made of. A command copies each of its states twice."""

from collections.abc import Callable
from copy import copy, deepcopy
from dataclasses import is_dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from functools import lru_cache
from types import NoneType
from typing import Any, Literal, TypeVar
from uuid import UUID

S = TypeVar("S")

_IMMUTABLE = frozenset({NoneType, bool, int, float, str, bytes, Decimal, UUID, date, datetime, time, timedelta})
_COPY_HOOKS = "__deepcopy__ __reduce__ __reduce_ex__ __getstate__ __setstate__ __getnewargs__ __new__ __slots__".split()


def copy_state(state: S) -> S:
    copied: S = _copy(state, {})
    return copied


def _copy(value: Any, copies: dict[int, Any]) -> Any:
    """`copies` is the memo of `deepcopy`, which keeps shared and cyclic references."""
    if (kind := type(value)) in _IMMUTABLE:
        return value
    if id(value) in copies:
        return copies[id(value)]
    if kind is list:
        items: list[object] = copies.setdefault(id(value), [])
        items += [one if type(one) in _IMMUTABLE else _copy(one, copies) for one in value]
        return items
    if kind is dict and _IMMUTABLE.issuperset(map(type, value)):
        return _copy_values(copies.setdefault(id(value), value.copy()), copies)
    if kind in (tuple, frozenset, set) and _IMMUTABLE.issuperset(map(type, value)):
        return copies.setdefault(id(value), copy(value))
    if (form := _form(kind)) == "dataclass":
        shallow = object.__new__(kind)
        vars(shallow).update(vars(value))
    elif form == "model" and not (value.__pydantic_private__ or value.__pydantic_extra__):
        shallow = value.__copy__()
    else:
        return deepcopy(value, copies)
    _copy_values(vars(copies.setdefault(id(value), shallow)), copies)
    return shallow


def _copy_values(members: dict[Any, Any], copies: dict[int, Any]) -> dict[Any, Any]:
    for key, value in members.items():
        if type(value) not in _IMMUTABLE:
            members[key] = _copy(value, copies)
    return members


def _find_form(kind: Any) -> Literal["dataclass", "model"] | None:
    """Only for a class whose objects have all their state in `__dict__`, and that does not customise its copies."""
    hooked = [base for base in kind.__mro__[:-1] if any(hook in vars(base) for hook in _COPY_HOOKS)]
    if is_dataclass(kind) and not hooked:
        return "dataclass"
    origins = {getattr(getattr(kind, hook, None), "__module__", None) for hook in ("__copy__", "__deepcopy__")}
    return "model" if origins == {"pydantic.main"} else None


_form: Callable[[Any], str | None] = lru_cache(1024)(_find_form)
