"""The package has no import cycles, not even for type checking. Needs no cluster."""

import ast
from collections import defaultdict
from graphlib import TopologicalSorter
from importlib.util import resolve_name
from pathlib import Path

import pytest

SOURCES = Path(__file__).parents[1] / "src"


def imports():
    """Yields the importing module and the imported name of every import statement, as tuples of names."""
    for file in SOURCES.rglob("*.py"):
        path = file.relative_to(SOURCES).with_suffix("").parts
        module = path[:-1] if file.stem == "__init__" else path
        for node in ast.walk(ast.parse(file.read_bytes())):
            if isinstance(node, ast.Import):
                yield from ((module, tuple(one.name.split("."))) for one in node.names)
            elif isinstance(node, ast.ImportFrom):
                origin = resolve_name("." * node.level + (node.module or ""), ".".join(path[:-1])).split(".")
                for one in node.names:
                    is_module = SOURCES.joinpath(*origin, f"{one.name}.py").exists()
                    yield module, (*origin, one.name) if is_module else tuple(origin)


@pytest.mark.parametrize("depth", [None, 2], ids=["modules", "subpackages"])
def test_imports_form_no_cycle(depth):
    graph = defaultdict(set)
    for importer, imported in imports():
        graph[importer[:depth]] |= {imported[:depth]} - {importer[:depth]}

    assert ("varve_client", "_decide") in graph["varve_client", "_log"]
    TopologicalSorter(graph).prepare()
