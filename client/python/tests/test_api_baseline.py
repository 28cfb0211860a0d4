"""Seeds changes in a small package, and checks what its API baseline makes of each. Needs no cluster."""

import importlib
import sys

import pytest
from print_api import describe

FILES = {
    "__init__.py": """
__all__ = ["Failure", "Reader", "connect"]
class Failure(ValueError):
    def __init__(self, reason): ...
class Reader:
    async def read(self, source, *, limit=10): ...
    def __enter__(self): ...
    def _secret(self): ...
    @classmethod
    def open(cls, path): ...
def connect(target): ...
""",
    "extra.py": "__all__ = ['helper']\ndef helper(first): ...",
    "_internal.py": "__all__ = ['detail']\ndef detail(): ...",
}


@pytest.fixture
def api_with(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(tmp_path)

    def api(package, text, replacement):
        assert any(text in source for source in FILES.values())
        (tmp_path / package).mkdir()
        for name, source in FILES.items():
            (tmp_path / package / name).write_text(source.replace(text, replacement))
        importlib.invalidate_caches()
        try:
            return set(describe(importlib.import_module(package)))
        finally:
            for module in [one for one in sys.modules if one.split(".")[0] == package]:
                del sys.modules[module]

    return api


@pytest.mark.parametrize(
    ("text", "replacement", "expected"),
    [
        ("helper", "other", "breaking"),
        ("first", "first, second", "breaking"),
        ("target", "address", "breaking"),
        ("reason", "reason, code", "breaking"),
        ("path", "path, mode", "breaking"),
        ("ValueError", "Exception", "breaking"),
        ("async def", "def", "breaking"),
        ("__enter__", "_enter", "breaking"),
        ("limit=10", "limit=10, timeout", "breaking"),
        ("limit=10", "limit=10, timeout=None", "addition"),
        ("_secret", "close", "addition"),
        ("_secret", "_hidden", "no change"),
        ("detail", "other", "no change"),
    ],
)
def test_change_is_classified(api_with, text, replacement, expected):
    released = api_with("varve_client_before", "", "")
    now = api_with("varve_client_after", text, replacement)

    assert ("breaking" if released - now else "addition" if now - released else "no change") == expected
