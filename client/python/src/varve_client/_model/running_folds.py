"""Lets concurrent loads wait for one fold of a state's whole history."""

import asyncio
from collections.abc import Awaitable, Callable, Hashable
from typing import TypeVar

T = TypeVar("T")


class _Fold:
    def __init__(self) -> None:
        self.ended: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self.pages = 0

    def advance(self) -> None:
        self.pages += 1


class RunningFolds:
    def __init__(self) -> None:
        self._folds: dict[Hashable, _Fold] = {}

    async def run(self, state: Hashable, work: Callable[[Callable[[], None]], Awaitable[T]]) -> T:
        """`work` gets a function to call after each page."""
        self._folds.setdefault(state, fold := _Fold())
        try:
            return await work(fold.advance)
        except asyncio.CancelledError:
            fold.ended.cancel()
            raise
        finally:
            if self._folds.get(state) is fold:
                del self._folds[state]
            if not fold.ended.done():
                fold.ended.set_result(None)

    async def wait(self, state: Hashable, timeout: float) -> None:
        """Returns when the state's fold, if any, has ended or stalled. One waiter takes over from a cancelled fold."""
        while fold := self._folds.get(state):
            pages = fold.pages
            await asyncio.wait([fold.ended], timeout=timeout)
            if not fold.ended.cancelled() and (fold.ended.done() or fold.pages == pages):
                return
