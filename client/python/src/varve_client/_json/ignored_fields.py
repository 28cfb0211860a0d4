"""Finds the properties of a payload that decoding has ignored."""

from collections.abc import Callable
from typing import Any

from .classes import extra_of, fields_of, fields_set, normalize, paired
from .round_trip import difference


def first_dropped(decoded: Any, value: Any, decode_again: Callable[[], object]) -> str | None:
    """Returns the path of a property that has a value, but no field, and that no validator uses."""
    for one, members, path in paired(decoded, value, "data"):
        names = [name for field in fields_of(type(one)) for name in (field.name, field.written_as, *field.read_as)]
        for key in sorted(members.keys() - names - extra_of(one).keys()) if isinstance(members, dict) else ():
            # A dataclass inside a model follows the model's alias generator.
            if members[key] is not None and normalize(key) not in map(normalize, names):
                if _is_unused(members, key, decoded, decode_again):
                    return f"{path}.{key}"
    return None


def _is_unused(members: dict[str, Any], key: str, decoded: Any, decode_again: Callable[[], object]) -> bool:
    stored, members[key] = members[key], object()
    try:
        return not difference(decoded, decode_again(), "data")
    except Exception:  # A validator may raise anything for such a value.
        return False
    finally:
        members[key] = stored


def require_none_ignored(decoded: Any, value: Any, path: str) -> None:
    """Refuses a field that pydantic has left at its default, although the payload has a value for it."""
    for one, members, where in paired(decoded, value, path):
        if isinstance(members, dict):
            _check_fields(one, members, where)


def _check_fields(decoded: Any, members: dict[str, Any], path: str) -> None:
    declared = fields_of(decoded.__class__)
    known = {key for field in declared for key in field.read_as}
    unknown = {normalize(key): key for key in members if key not in known}
    for name, read_as, written_as, *_ in declared if unknown else ():
        if any(key in members for key in read_as):
            continue
        if key := unknown.get(normalize(written_as)) or unknown.get(normalize(name)):
            actual = getattr(decoded, name, None)
            if actual != members[key] and (actual is None or not _was_set(decoded, name)):
                raise ValueError(
                    f"{path}.{name}: pydantic ignores the payload's {key}; check the field's alias and init"
                )


def _was_set(decoded: Any, name: str) -> bool:
    """A validator or a further alias may have supplied the value."""
    if (names := fields_set(decoded)) is not None:
        return name in names
    field = getattr(decoded, "__pydantic_fields__", decoded.__dataclass_fields__)[name]
    actual = getattr(decoded, name)
    is_default = not actual if callable(field.default_factory) else actual == field.default
    return getattr(field, "init", None) is not False and not is_default
