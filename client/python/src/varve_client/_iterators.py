"""Tells an iterator that an earlier call has used up from an empty one. A retry with it would drop its values."""

import sys
import threading
from collections.abc import Iterator
from inspect import GEN_CLOSED, getgeneratorstate, isgenerator
from typing import Any

from ._errors import invalid

# Bounds what iterators in reference cycles retain.
_MAX_REMEMBERED = 4096


class _UsedIterators:
    """A weak set for `map` and its like, which allow no weak references. Thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._iterators: list[object] = []
        self._prune_at = 0

    def __contains__(self, iterator: object) -> bool:
        with self._lock:
            return any(one is iterator for one in self._iterators)

    def add(self, iterator: object) -> None:
        with self._lock:
            if len(self._iterators) >= self._prune_at:
                self._prune()
            self._iterators.append(iterator)

    def _prune(self) -> None:
        # Shows the count of an object that only this list refers to.
        self._iterators.append(object())
        counts = [(one, sys.getrefcount(one)) for one in self._iterators]
        self._iterators = [one for one, count in counts if count > counts[-1][1]][-_MAX_REMEMBERED:]
        self._prune_at = 2 * len(self._iterators)


_used = _UsedIterators()


def consume(field: str, iterator: Iterator[Any]) -> list[Any]:
    if isgenerator(iterator):
        if getgeneratorstate(iterator) != GEN_CLOSED:
            return list(iterator)
    elif values := list(iterator):
        _used.add(iterator)
        return values
    elif iterator not in _used:
        return []
    raise invalid(field, "is an exhausted iterator; pass a list to use the values more than once")
