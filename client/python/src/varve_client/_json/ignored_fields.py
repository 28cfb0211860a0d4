"""Finds the fields that pydantic has left at their defaults, although the payload has a value for them."""

from dataclasses import fields, is_dataclass
from functools import lru_cache
from typing import Any, NamedTuple

from .models import is_model


class _Field(NamedTuple):
    name: str
    read_as: list[str]
    written_as: str


def normalize(name: str) -> str:
    return name.replace("_", "").replace("-", "").lower()


def require_none_ignored(decoded: Any, value: Any, path: str) -> None:
    """Follows the result, not the annotations, because only pydantic knows which type of a union applies."""
    if not isinstance(value, (dict, list)):
        return
    if getattr(decoded, "__pydantic_root_model__", False):
        require_none_ignored(decoded.root, value, path)
    elif hasattr(decoded, "__root__"):
        require_none_ignored(decoded.__root__, value, path)
    elif isinstance(value, list):
        if isinstance(decoded, (list, tuple)) and len(decoded) == len(value):
            for index, item in enumerate(value):
                require_none_ignored(decoded[index], item, f"{path}[{index}]")
    elif isinstance(decoded, dict):
        for (key, item), in_place in zip(decoded.items(), value.values(), strict=False):
            require_none_ignored(item, value.get(key, in_place), f"{path}[*]")
    else:
        _check_fields(decoded, value, path)


def _check_fields(decoded: Any, members: dict[str, Any], path: str) -> None:
    declared = _fields(decoded.__class__)
    known = {key for field in declared for key in field.read_as}
    unknown = {normalize(key): key for key in members if key not in known}
    for name, read_as, written_as in declared:
        actual = getattr(decoded, name, None)
        if key := next((key for key in read_as if key in members), None):
            require_none_ignored(actual, members[key], f"{path}.{name}")
        elif key := unknown.get(normalize(written_as)) or unknown.get(normalize(name)):
            if actual != members[key] and (actual is None or not _was_set(decoded, name)):
                raise ValueError(
                    f"{path}.{name}: pydantic ignores the payload's {key}; check the field's alias and init"
                )


def _was_set(decoded: Any, name: str) -> bool:
    """A validator or a further alias may have supplied the value."""
    for attribute in ("model_fields_set", "__fields_set__"):
        if hasattr(decoded, attribute):
            return name in getattr(decoded, attribute)
    # A dataclass keeps no record of that.
    field = getattr(decoded, "__pydantic_fields__", decoded.__dataclass_fields__)[name]
    actual = getattr(decoded, name)
    is_default = not actual if callable(field.default_factory) else actual == field.default
    return getattr(field, "init", None) is not False and not is_default


@lru_cache(1024)
def _fields(kind: Any) -> list[_Field]:
    if not is_model(kind):
        plain = fields(kind) if is_dataclass(kind) else ()
        return [_Field(one.name, [one.name] if one.init else [], one.name) for one in plain]
    if not hasattr(kind, "__pydantic_validator__"):
        return [_Field(name, [one.alias], one.alias) for name, one in kind.__fields__.items()]
    found = []
    for name, one in (kind.model_fields if hasattr(kind, "model_fields") else kind.__pydantic_fields__).items():
        aliases = getattr(one.validation_alias, "choices", [one.validation_alias or name])
        read_as = [alias for alias in aliases if isinstance(alias, str) and getattr(one, "init", None) is not False]
        found.append(_Field(name, read_as, one.serialization_alias or name))
    return found
