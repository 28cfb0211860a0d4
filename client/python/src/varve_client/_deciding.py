"""Tells whether a decider has made the current call."""

import contextlib
from collections.abc import Iterator
from contextvars import ContextVar
from typing import Any

# A list, which is emptied at the end, because tasks that the decider has started keep its context.
_deciding: ContextVar[list[Any] | None] = ContextVar("deciding", default=None)


@contextlib.contextmanager
def deciding(decision: object) -> Iterator[None]:
    """Marks the calls of a block as those of a decision's decider, or with None, of no decider."""
    token = _deciding.set(holder := [decision])
    try:
        yield
    finally:
        holder.clear()
        _deciding.reset(token)


def current_decision() -> Any:
    return next(iter(_deciding.get() or ()), None)
