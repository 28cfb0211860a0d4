"""Lists a class's public members, and a function's parameters."""

import dataclasses
import inspect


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
