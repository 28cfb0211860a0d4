"""Reads the annotations that declare event types, tags and handlers."""

import inspect
import sys
from collections.abc import Callable, Iterator
from types import SimpleNamespace, UnionType
from typing import Annotated, Any, Union, get_args, get_origin, get_type_hints

from ._errors import invalid


def signature(function: Callable[..., object]) -> inspect.Signature:
    """Other parameters may name types that are imported only for type checking."""
    if sys.version_info >= (3, 14):
        from annotationlib import Format

        return inspect.signature(function, annotation_format=Format.FORWARDREF)
    return inspect.signature(function)


def parameter_types(
    field: str, function: Callable[..., object], index: int, default: list[Any] | None = None
) -> list[Any]:
    """Returns the class that a parameter is annotated with, or the members of its union, or else the default."""
    if not callable(function):
        raise invalid(field, f"must be a function, but is {type(function).__name__}")
    parameters = list(signature(function).parameters.values())
    if index >= len(parameters) or parameters[index].annotation is inspect.Parameter.empty:
        if default is not None:
            return default
        raise invalid(field, f"must annotate its parameter {index + 1} with an event class, or a union of them")
    code = getattr(function, "func", function)  # Of a partial
    names = getattr(inspect.unwrap(code if inspect.isroutine(code) else type(code).__call__), "__globals__", {})
    try:
        hints = get_type_hints(SimpleNamespace(__annotations__={"event": parameters[index].annotation}), names)
    except NameError as error:
        raise invalid(field, f"needs its event classes in its module at run time: {error}") from None
    return list(members(hints["event"]))


def requires_parameter(function: Callable[..., object], index: int) -> bool:
    parameters = list(signature(function).parameters.values())[index : index + 1]
    return any(one.default is one.empty and one.kind <= one.POSITIONAL_OR_KEYWORD for one in parameters)


def members(kind: Any) -> Iterator[Any]:
    """The members of a union, or else the type itself."""
    if hasattr(kind, "__value__"):  # The alias of a type statement
        yield from members(kind.__value__)
    elif get_origin(kind) is Annotated:
        yield from members(get_args(kind)[0])
    elif get_origin(kind) in (Union, UnionType):
        for member in get_args(kind):
            yield from members(member)
    else:
        yield kind


def field_metadata(kind: Any) -> dict[str, list[object]]:
    """By field of a dataclass or model, the classes in its type, and what `Annotated` adds at any depth of that."""
    if not getattr(kind, "__pydantic_complete__", True) and hasattr(kind, "model_rebuild"):
        kind.model_rebuild()  # Otherwise a field that refers to a later class lacks its metadata.
    if hasattr(kind, "model_fields"):
        return {name: [*one.metadata, *_metadata(one.annotation)] for name, one in kind.model_fields.items()}
    return {name: list(_metadata(hint)) for name, hint in get_type_hints(kind, include_extras=True).items()}


def _metadata(kind: Any, aliases: tuple[object, ...] = ()) -> Iterator[object]:
    if hasattr(kind, "__value__") and kind not in aliases:  # An alias can be recursive.
        yield from _metadata(kind.__value__, (*aliases, kind))
    yield from getattr(kind, "__metadata__", [kind])
    for argument in get_args(kind):
        yield from _metadata(argument, aliases)
