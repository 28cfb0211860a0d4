"""Helpers for waiting on the event loop."""

import asyncio
import inspect
import random
from collections.abc import Awaitable
from typing import TypeVar

T = TypeVar("T")


class Backoff:
    """Delays between attempts, in seconds: they double from `first` to `longest`, with jitter."""

    def __init__(self, first: float = 0.02, longest: float = 0.5) -> None:
        self.failures = 0
        self._first, self._longest = first, longest

    def next(self, retry_after: float = 0) -> float:
        delay = min(self._longest, self._first * 2.0 ** min(self.failures, 20))
        self.failures += 1
        return retry_after + delay * random.uniform(0.5, 1)

    def reset(self) -> None:
        self.failures = 0


class Wakeup:
    """Wakes one task. Calls of `set` before it runs count as one."""

    def __init__(self) -> None:
        self._event = asyncio.Event()

    def set(self) -> None:
        self._event.set()

    async def wait(self, timeout: float) -> None:
        timer = asyncio.get_running_loop().call_later(timeout, self._event.set)
        try:
            await self._event.wait()
        finally:
            timer.cancel()
            self._event.clear()


async def resolve(result: T | Awaitable[T]) -> T:
    """Returns a callback's result, whether or not it is a coroutine function."""
    value: T = await result if inspect.isawaitable(result) else result
    return value


async def run_handler(result: object) -> None:
    """Waits for a handler. Calling a generator function runs none of its code, which must not count as success."""
    if inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TypeError("a handler must not be a generator")
    await resolve(result)
