"""The iterator that reads, subscriptions and listings return."""

import asyncio
import contextlib
from collections import deque
from collections.abc import AsyncGenerator, Callable, Sequence
from typing import Any, Generic, TypeVar

from ._errors import ClientClosedError
from ._waiting import run_handler

T = TypeVar("T")


class LastPage(list[T]):
    """Ends its stream, which saves a round trip between threads or tasks."""


class Callback(list[Any]):
    """An empty page, in whose place the iterating task or thread calls a function."""

    def __init__(self, function: Callable[[], object]) -> None:
        self._function, self.is_done = function, False

    async def run(self) -> None:
        await run_handler(self._function())
        self.is_done = True


class AsyncStream(Generic[T]):
    """Fetches items as they are iterated. Use it in `async with`, or `aclose` it, if you may not reach its end.

    It ends only when it is exhausted or closed; after an error, it keeps raising that. Cancelling a wait for the next
    item, as `asyncio.wait_for` does, loses nothing. For one task at a time, but any task may close it.
    """

    def __init__(self, pages: AsyncGenerator[Sequence[T], None]) -> None:
        self._pages = pages
        self._items: deque[T] = deque()
        self._fetch: asyncio.Task[Sequence[T] | Exception | None] | None = None
        self._closed = self._exhausted = False

    def __aiter__(self) -> "AsyncStream[T]":
        return self

    async def __anext__(self) -> T:
        while not self._items:
            if not await self._take_page():
                raise StopAsyncIteration
        return self._items.popleft()

    async def to_list(self) -> list[T]:
        """Returns all remaining items."""
        async with self:
            while await self._take_page():
                pass
            return list(self._items)

    async def aclose(self) -> None:
        self._closed = True
        self._items.clear()
        if self._fetch and self._fetch.cancel():
            await asyncio.wait([self._fetch])
        await self._pages.aclose()

    async def __aenter__(self) -> "AsyncStream[T]":
        return self

    async def __aexit__(self, *error: object) -> None:
        await self.aclose()

    def __del__(self) -> None:
        if self._fetch and not self._fetch.done():
            with contextlib.suppress(RuntimeError):  # The loop is closed.
                self._fetch.get_loop().call_soon_threadsafe(self._fetch.cancel)

    async def _take_page(self) -> bool:
        if isinstance(page := await self._next_page(), Callback):
            await page.run()
        self._items.extend(page or ())
        return page is not None

    async def _next_page(self) -> Sequence[T] | None:
        if self._closed or self._exhausted:
            return None
        # In a task, because a cancellation would finish the generator, and the stream would seem exhausted.
        fetch = self._fetch = self._fetch or asyncio.create_task(_fetch(self._pages))
        await asyncio.wait([fetch])
        if self._closed:
            return None
        page = ClientClosedError("the event loop has cancelled this stream") if fetch.cancelled() else fetch.result()
        if isinstance(page, Exception):
            raise page
        self._fetch, self._exhausted = None, isinstance(page, LastPage)
        return page


async def _fetch(pages: AsyncGenerator[Sequence[T], None]) -> Sequence[T] | Exception | None:
    try:
        if isinstance(page := await anext(pages, None), LastPage):
            await pages.aclose()
        return page
    except Exception as error:
        return error
