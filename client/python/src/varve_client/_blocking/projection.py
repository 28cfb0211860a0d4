"""The threads of a blocking projection's transactions."""

from collections.abc import Coroutine
from concurrent.futures import Future
from contextvars import copy_context
from typing import Any, TypeVar

from .._projection.transactions import Executor
from .bridge import HandlerThreads, on_caller, run_inline

T = TypeVar("T")

# Reused, because with Django each new thread would leave a connection open.
_poll_threads = HandlerThreads()


class BlockingExecutor(Executor):
    async def run(self, work: Coroutine[Any, Any, T], detached: bool) -> T:
        if not detached:
            return await on_caller(lambda: run_inline(work))
        context = copy_context()
        return await _poll_threads.call(lambda: context.run(run_inline, work))

    async def wait(self, future: Future[None]) -> None:
        future.result()
