"""Tracks the appends that `submit` has accepted, so that none is dropped silently when the process ends."""

import contextlib
import multiprocessing
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import CancelledError, Future
from functools import cache
from typing import Any, TypeVar
from weakref import WeakSet

from .._errors import ClientClosedError, OverloadedError
from .._transport.cluster import Cluster, logger
from .bridge import is_running, submit

T = TypeVar("T")

_MAX_PENDING = 2048
_EXIT_THREAD = "varve-exit"
_instances: "WeakSet[Submissions]" = WeakSet()


class Submissions:
    """The pending submissions of one client. Thread-safe."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._window = threading.Semaphore(_MAX_PENDING)
        self.pending: set[Future[Any]] = set()
        _instances.add(self)

    def start(self, append: Callable[[], Coroutine[Any, Any, T]], timeout: Any) -> Future[T]:
        if self._cluster.closed:
            raise ClientClosedError("the client is closed")
        if not self._window.acquire(timeout=self._cluster.timeout(timeout)):
            raise OverloadedError(f"too many pending appends (limit {_MAX_PENDING:,}), and none ended in time")
        try:
            future = submit(append())
        except BaseException:
            self._window.release()
            raise
        self.pending.add(future)
        future.add_done_callback(self._finish)
        _install_exit_hook()
        return future

    def _finish(self, future: Future[Any]) -> None:
        self.pending.discard(future)
        self._window.release()


def report_failures(futures: set[Future[Any]]) -> None:
    """Waits for the futures and logs their failures, which a program that is ending may never look at."""
    errors = []
    for future in futures:
        with contextlib.suppress(CancelledError):
            if error := future.exception():
                errors.append(error)
    if errors:
        logger.error("%d submitted appends failed during shutdown, for example: %r", len(errors), errors[0])


@cache
def _install_exit_hook() -> None:
    """A forked child of multiprocessing skips `atexit`, but waits for its threads."""
    if multiprocessing.parent_process():
        try:
            # The hook that concurrent.futures uses. An earlier start would deadlock code that joins all threads.
            threading._register_atexit(_start_exit_thread)  # type: ignore[attr-defined]
        except RuntimeError:  # The main thread has already ended.
            _start_exit_thread()


def _start_exit_thread() -> None:
    if is_running():
        threading.Thread(target=_wait_for_submissions, name=_EXIT_THREAD, daemon=False).start()


def _wait_for_submissions() -> None:
    def may_submit(thread: threading.Thread) -> bool:
        return not thread.daemon and thread.name != _EXIT_THREAD and thread.is_alive()

    while thread := next(filter(may_submit, threading.enumerate()), None):
        thread.join()
    report_failures({future for one in list(_instances) for future in one.pending.copy()})
