"""Tracks the appends that `submit` has accepted, so that none is dropped silently."""

import contextlib
import threading
from collections.abc import Callable, Coroutine
from concurrent.futures import CancelledError, Future
from typing import Any, TypeVar
from weakref import WeakSet, WeakValueDictionary

from .._errors import ClientClosedError, OverloadedError
from .._transport.cluster import Cluster, logger
from .bridge import submit
from .exit_hooks import at_child_exit, is_in_atexit

T = TypeVar("T")

_MAX_PENDING = 2048
_instances: "WeakSet[Submissions]" = WeakSet()


class _CurrentSubmit(threading.local):
    #: What to run when this thread's `submit` ends; None outside one.
    deferred: list[Callable[[], None]] | None = None


_current = _CurrentSubmit()


def defer_if_submitting(action: Callable[[], None]) -> bool:
    """For signal handlers: the interrupted `submit` may hold locks that the background loop needs."""
    if _current.deferred is None:
        return False
    _current.deferred.append(action)
    return True


class _Submission(Future[T]):
    """Like an asyncio future, logs a failure that nobody has retrieved."""

    _retrieved = False

    def result(self, timeout: float | None = None) -> T:
        self.exception(timeout)
        return super().result()

    def exception(self, timeout: float | None = None) -> BaseException | None:
        error = super().exception(timeout)
        self._retrieved = True
        return error

    def _unretrieved_error(self) -> BaseException | None:
        """Waits for the outcome."""
        with contextlib.suppress(CancelledError):
            if (error := super().exception()) and not self._retrieved:
                return error
        return None

    def __del__(self) -> None:
        if not self._retrieved and self.done():
            report_failures({self})


class Submissions:
    """The pending submissions of one client. Thread-safe."""

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._window = threading.Semaphore(_MAX_PENDING)
        self._pending: set[_Submission[Any]] = set()
        # Unlike a WeakSet, it can be copied while another thread adds to it.
        self._failed: WeakValueDictionary[int, _Submission[Any]] = WeakValueDictionary()
        # A hook that is registered during atexit never runs, so nothing would close such a client.
        self._created_at_exit = is_in_atexit()
        _instances.add(self)

    def start(self, append: Callable[[], Coroutine[Any, Any, T]], timeout: Any) -> Future[T]:
        if _current.deferred is not None:
            return self._start(append, timeout)
        deferred: list[Callable[[], None]] = []
        try:
            _current.deferred = deferred
            return self._start(append, timeout)
        finally:
            _current.deferred = None
            for action in deferred:
                action()

    def _start(self, append: Callable[[], Coroutine[Any, Any, T]], timeout: Any) -> Future[T]:
        if self._cluster.closed or self._cluster.draining:
            raise ClientClosedError("the client is closed")
        if not self._window.acquire(timeout=self._cluster.timeout(timeout)):
            raise OverloadedError(f"too many pending appends (limit {_MAX_PENDING:,}), and none ended in time")
        future: _Submission[T] = _Submission()
        try:
            submit(append(), future)
        except BaseException:
            self._window.release()
            raise
        self._pending.add(future)
        future.add_done_callback(self._finish)
        at_child_exit(_wait_for_submissions)
        if self._created_at_exit and is_in_atexit():
            report_failures({future})
        return future

    def pending_or_failed(self) -> set[_Submission[Any]]:
        return self._pending.copy() | {future for ref in self._failed.valuerefs() if (future := ref())}

    def _finish(self, future: Any) -> None:
        if future._unretrieved_error():
            self._failed[id(future)] = future
        self._pending.discard(future)
        self._window.release()


def report_failures(futures: set[_Submission[Any]]) -> None:
    """Waits for the futures, and logs the failures that nobody has retrieved."""
    if errors := [future.exception() for future in futures if future._unretrieved_error()]:
        logger.error("%d submitted appends failed, and their futures were not checked: %r", len(errors), errors[0])


def _wait_for_submissions() -> None:
    report_failures({future for one in list(_instances) for future in one.pending_or_failed()})
