"""What docs/clients-reference.md says of the docstrings and of Java's exceptions. Needs no cluster."""

import dataclasses
import inspect
import re
from pathlib import Path

import pytest
from public_members import members, parameters

import varve_client

ROOT = Path(__file__).parents[3]
CLASSES = {name: kind for name, kind in vars(varve_client).items() if inspect.isclass(kind)}
# Only the client constructs these, so their fields are not arguments.
RESULTS = """Appended ErasureNotice ErasureReport Event FailedCondition FailedSource FieldErasureNotice
    FieldErasureProgress FieldErasureReport GroupStatus IndexStatus LogChanges LogInfo ParkedSource PendingTimer
    SchemaViolation ShareCheck""".split()


def described(documented):
    """The names that a docstring quotes, and those of the asyncio counterpart that it refers to."""
    text = documented.__doc__ or ""
    names = set(re.findall(r"`(\w+)[`(]", text))
    for kind, method in re.findall(r"\b(?:[Aa]s|see) `(Async\w+)\.?(\w*)`", text):
        names |= described(getattr(CLASSES[kind], method) if method else CLASSES[kind])
    return names


@pytest.mark.parametrize("kind", CLASSES.values())
def test_every_argument_is_described(kind):
    missing = []
    for name, member in members(kind).items():
        if name != "__init__":
            known = described(member) | (described(kind) & {"timeout"})
        elif kind.__name__ in RESULTS:
            continue
        else:
            known = described(kind)
            if dataclasses.is_dataclass(kind):
                known |= set(re.findall(r"#: .*\n +(\w+):", inspect.getsource(kind)))
        missing += [f"{name}({one.name})" for one in parameters(member) if one.name not in known]

    assert not missing


def test_manual_names_every_exception_that_differs_from_java():
    sources = "".join(
        file.read_text() for file in ROOT.glob("client/java/src/main/java/io/varve/client/*Exception.java")
    )
    java = set(re.findall(r"class (\w+)Exception extends (?!Runtime)(\w+)Exception", sources))
    python = {
        (name.removesuffix("Error"), kind.__bases__[0].__name__.removesuffix("Error"))
        for name, kind in CLASSES.items()
        if varve_client.VarveError in kind.__mro__[1:]
    }
    table = (ROOT / "docs/clients-reference.md").read_text().split("| Java | Python |")[1]

    assert {name for name, _ in java ^ python} | {"Conflict"} == set(re.findall(r"[|,] `(\w+)Exception`", table))
