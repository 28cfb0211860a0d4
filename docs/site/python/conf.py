"""Sphinx's configuration for the Python client's reference."""

import inspect
import re
from typing import Any, get_args, get_type_hints

from sphinx.application import Sphinx
from sphinx.util.typing import stringify_annotation

project = html_title = "Varve for Python"
extensions = ["sphinx.ext.autodoc"]
# Public classes inherit from private ones. The value lists the base classes whose members are left out.
autodoc_default_options = {
    "members": True,
    "undoc-members": True,
    "show-inheritance": True,
    "inherited-members": "object, BaseException, dict, str, tuple",
}
default_role = "py:obj"
add_module_names = False
maximum_signature_line_length = 80
toc_object_entries_show_parents = "hide"
html_theme = "furo"
html_copy_source = html_show_copyright = False


def resolve_result(
    app: Sphinx, kind: str, name: str, member: Any, options: object, parameters: str, result: str | None
) -> tuple[str, str] | None:
    """Replaces the `T` that a blocking method returns with the result of the asyncio method that it wraps."""
    if not (inspect.isfunction(member) and member.__module__.endswith("._blocking.wrappers")):
        return None
    method = inspect.getclosurevars(member).nonlocals.get("method")
    if not (method and result):
        return None
    actual = get_type_hints(method)["return"]
    if not inspect.iscoroutinefunction(method) and get_args(actual):
        actual = get_args(actual)[-1]
    return parameters, re.sub(r"[~\w.]*\bT\b", stringify_annotation(actual, "smart"), result)


def setup(app: Sphinx) -> None:
    app.connect("autodoc-process-signature", resolve_result)
