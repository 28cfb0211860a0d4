"""Derives blocking methods from the asyncio ones, with their signatures and docstrings, so that they cannot differ."""

import inspect
from collections import deque
from collections.abc import Callable, Coroutine, Sequence
from concurrent.futures import Future
from typing import Any, Concatenate, Generic, ParamSpec, TypeVar

from .._events import Event
from .._read.read import AsyncReadStream
from .._streams import AsyncStream, Callback
from .bridge import check_may_block, run, run_inline, submit

P = ParamSpec("P")
T = TypeVar("T")


class Stream(Generic[T]):
    """Fetches items as they are iterated. Use it in `with`, or `close` it, if you may not reach its end.

    It ends only when it is exhausted or closed; after an error, it keeps raising that. Interrupting a wait for the next
    item loses nothing. For one thread at a time, but any thread may close it.
    """

    def __init__(self, core: AsyncStream[T]) -> None:
        self._core = core
        self._items: deque[T] = deque()
        self._fetch: Future[Sequence[T] | None] | None = None
        self._closed = False

    def __iter__(self) -> "Stream[T]":
        return self

    def __next__(self) -> T:
        while not self._items and not self._closed and (self._fetch or not self._core._exhausted):
            check_may_block()
            self._fetch = self._fetch or submit(self._core._next_page())
            if (page := self._fetch.result()) is None:
                break
            self._items, self._fetch = deque(page), None
            if isinstance(page, Callback):
                run_inline(page.run())
        if self._closed or not self._items:
            raise StopIteration
        return self._items.popleft()

    def close(self) -> None:
        self._closed = True
        if not self._core._exhausted:
            submit(self._core.aclose())

    def __enter__(self) -> "Stream[T]":
        return self

    def __exit__(self, *error: object) -> None:
        self.close()

    def __del__(self) -> None:
        if self._fetch:
            self._fetch.cancel()


class ReadStream(Stream[Event]):
    """The events of a read."""

    _core: AsyncReadStream

    @property
    def head(self) -> int:
        """As `AsyncReadStream.head`."""
        return self._core.head


def _documented_like(method: Callable[..., object], doc: str | None = None) -> Callable[[T], T]:
    """Unlike `functools.wraps`, leaves out the asynchronous return type."""

    def document(call: T) -> T:
        signature = inspect.signature(method).replace(return_annotation=inspect.Signature.empty)
        for name, value in {"name": method.__name__, "doc": doc or method.__doc__, "signature": signature}.items():
            setattr(call, f"__{name}__", value)
        return call

    return document


def blocking(method: Callable[Concatenate[Any, P], Coroutine[Any, Any, T]]) -> Callable[Concatenate[Any, P], T]:
    @_documented_like(method)
    def call(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> T:
        return run(method(self._core, *args, **kwargs))

    return call


def streaming(method: Callable[Concatenate[Any, P], AsyncStream[T]]) -> Callable[Concatenate[Any, P], Stream[T]]:
    @_documented_like(method)
    def call(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> Stream[T]:
        return Stream(method(self._core, *args, **kwargs))

    return call


def reading(method: Callable[Concatenate[Any, P], AsyncReadStream]) -> Callable[Concatenate[Any, P], ReadStream]:
    @_documented_like(method)
    def call(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> ReadStream:
        return ReadStream(method(self._core, *args, **kwargs))

    return call


def submitting(
    method: Callable[Concatenate[Any, P], Coroutine[Any, Any, T]],
) -> Callable[Concatenate[Any, P], Future[T]]:
    @_documented_like(
        method, "As `AsyncLog.append`, but returns a future. Waits up to `timeout` while 2,048 are pending."
    )
    def call(self: Any, /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        future: Future[T] = self._submissions.start(lambda: method(self._core, *args, **kwargs), kwargs.get("timeout"))
        return future

    return call
