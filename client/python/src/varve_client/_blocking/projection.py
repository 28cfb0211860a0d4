"""Runs a blocking read model's transactions on the thread that calls `run` or `wait_for`."""

import asyncio
import threading
from collections.abc import Coroutine
from concurrent.futures import Future, wait
from typing import Any, TypeVar

from .._errors import DeadlineExceededError
from .._projection.transactions import Executor
from .bridge import on_caller, run, run_inline

T = TypeVar("T")

_EXIT_GRACE_SECONDS = 5


class BlockingExecutor(Executor):
    async def run(self, work: Coroutine[Any, Any, T]) -> T:
        """Gives up at exit, when closing the client would otherwise wait forever for a hung daemon thread."""
        result = asyncio.create_task(on_caller(lambda: run_inline(work)))
        try:
            exiting = False
            while True:
                await asyncio.wait([result], timeout=_EXIT_GRACE_SECONDS)
                if result.done():
                    return result.result()
                if exiting:
                    raise DeadlineExceededError("the process is exiting, and the transaction has not ended")
                exiting = all(thread.daemon or not thread.is_alive() for thread in threading.enumerate())
        finally:
            result.cancel()

    async def on_loop(self, work: Coroutine[Any, Any, T]) -> T:
        return run(work)

    async def wait(self, future: Future[None], timeout: float | None) -> None:
        wait([future], timeout)
