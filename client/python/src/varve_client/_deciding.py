"""Tells whether a decider has made the current call."""

from contextvars import ContextVar
from typing import Any


class Deciding:
    """Marks the calls of a `with` block as those of a decision's decider, or with None, of no decider.

    Not a generator, whose context manager would assign to a frozen dataclass that passes as an exception.
    """

    def __init__(self, decision: object) -> None:
        self.decision = decision

    def __enter__(self) -> None:
        self._token = _current.set(self)

    def __exit__(self, *error: object) -> None:
        # Tasks that the decider has started keep its context.
        self.decision = None
        _current.reset(self._token)


_current: ContextVar[Deciding | None] = ContextVar("deciding", default=None)


def current_decision() -> Any:
    return getattr(_current.get(), "decision", None)
