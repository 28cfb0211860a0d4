"""Prints the package's public API for its baseline. A keyword-only parameter has its own line, so one can be added."""

import dataclasses
import importlib
import inspect
import pkgutil
import sys
from unittest.mock import MagicMock

import varve_client

# Their constructors are internal, as are those of their asyncio counterparts.
CREATED_BY_THE_CLIENT = """Consumer Context Decision Group Indexes Log Logs Projection ReadModel ReadStream Stream
    testing.Outcome testing.Specification""".split()
PROTOCOL_METHODS = [
    f"__{name}__" for name in "aenter aexit aiter anext await contains enter exit getitem iter len next".split()
]


def members(kind):
    own = [base for base in kind.__mro__ if base.__module__.startswith("varve_client")]
    names = {name for base in own for name in (*vars(base), *inspect.get_annotations(base)) if name[0] != "_"}
    if kind.__name__.endswith(("Client", "Aggregate", "EventTag")) or dataclasses.is_dataclass(kind):
        names.add("__init__")
    return {name: getattr(kind, name, None) for name in names}


def parameters(member):
    found = inspect.signature(member).parameters.values() if inspect.isfunction(member) else []
    # A function's repr has its address.
    named = [one.replace(default=one.default.__name__) if inspect.isfunction(one.default) else one for one in found]
    return [one.replace(annotation=one.empty) for one in named if one.name != "self"]


def public_modules(package):
    """Yields the package, and every module below it whose name has no leading underscore."""
    yield package
    for found in pkgutil.iter_modules(getattr(package, "__path__", [])):
        if found.name[0] != "_":
            yield from public_modules(importlib.import_module(f"{package.__name__}.{found.name}"))


def describe_member(name, member):
    found = parameters(member)
    keywords = [one for one in found if one.kind == one.KEYWORD_ONLY]
    yield " ".join([name, *(str(one) for one in found if one not in keywords)])
    yield from (f"{name} *, {one}" for one in keywords)
    if inspect.isfunction(member):
        # One line, because a new required keyword breaks every call.
        required = ", ".join(sorted(one.name for one in keywords if one.default is one.empty))
        yield f"{name} is {'async def' if inspect.iscoroutinefunction(member) else 'def'}, requires [{required}]"


def describe_class(name, kind):
    yield from (f"{name} extends {base.__name__}" for base in kind.__mro__[1:-1] if is_public(base))
    found = members(kind) | {one: None for one in PROTOCOL_METHODS if hasattr(kind, one)}
    if name.removeprefix("Async") in CREATED_BY_THE_CLIENT:
        found.pop("__init__", None)
    elif inspect.isfunction(kind.__init__):
        found["__init__"] = kind.__init__
    for member_name, member in found.items():
        yield from describe_member(f"{name}.{member_name}", getattr(member, "__func__", member))


def is_public(kind):
    return not kind.__module__.startswith("varve_client") or kind.__name__ in varve_client.__all__


def describe(package):
    for module in public_modules(package):
        for exported in module.__all__:
            name = f"{module.__name__}.{exported}".removeprefix(f"{package.__name__}.")
            value = getattr(module, exported)
            yield name
            if inspect.isclass(value):
                yield from describe_class(name, value)
            else:
                # Unwraps pytest's fixtures.
                yield from describe_member(name, inspect.unwrap(value))


if __name__ == "__main__":
    # Debian lacks OpenTelemetry, and no line depends on it.
    for absent in ("", ".context", ".trace", ".trace.propagation.tracecontext"):
        sys.modules[f"opentelemetry{absent}"] = MagicMock()
    print(*describe(varve_client), sep="\n")
