"""Finds the fields that pydantic has left at their defaults, although the payload has a value for them."""

from typing import Any

from .classes import fields_of, fields_set, normalize, paired


def require_none_ignored(decoded: Any, value: Any, path: str) -> None:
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
