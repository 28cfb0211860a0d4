"""Supports the models of pydantic 1 and 2 without importing it."""

from typing import Any, Protocol


class Model(Protocol):
    @classmethod
    def parse_obj(cls, obj: Any) -> Any: ...


def is_model(kind: type) -> bool:
    return hasattr(kind, "model_validate") or hasattr(kind, "parse_obj")


def dump_model(model: Any) -> object:
    # Pydantic's own JSON has a Decimal as a string (2) or as a rounded float (1).
    if hasattr(model, "model_dump"):
        return model.model_dump(by_alias=True, round_trip=True)
    return model.dict(by_alias=True)


def load_model(kind: Any, value: object) -> object:
    # A strict model would reject the strings that JSON has for UUIDs and times.
    return kind.model_validate(value, strict=False) if hasattr(kind, "model_validate") else kind.parse_obj(value)
