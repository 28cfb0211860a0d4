"""Handles the ends of a process that `atexit` does not cover."""

import multiprocessing
import sys
import threading
from collections.abc import Callable
from functools import cache
from typing import Any

from .bridge import is_running

_EXIT_THREAD = "varve-exit"


def is_in_atexit() -> bool:
    main = threading.main_thread()
    return threading.current_thread() is main and not main.is_alive()


@cache
def at_child_exit(hook: Callable[[], None]) -> None:
    """Registers a hook, once, in a child of multiprocessing or of Celery's billiard. Both skip `atexit`."""
    if billiard := sys.modules.get("billiard.process"):
        _at_billiard_exit(billiard.current_process(), hook)
    if multiprocessing.parent_process():
        try:
            # The hook that concurrent.futures uses. An earlier start would deadlock code that joins all threads.
            threading._register_atexit(_run_after_threads, hook)  # type: ignore[attr-defined]
        except RuntimeError:  # The main thread has already ended.
            _run_after_threads(hook)


def _at_billiard_exit(process: Any, hook: Callable[[], None]) -> None:
    """A pool's worker calls only its `on_exit`. Other processes run multiprocessing's finalizers."""
    worker: Any = getattr(process, "_target", None)
    if not hasattr(worker, "on_exit"):
        # An import at the top would register multiprocessing's atexit hook in every program.
        from multiprocessing.util import Finalize

        Finalize(None, hook, exitpriority=0)
        return
    previous = worker.on_exit

    def on_exit(*arguments: object) -> None:
        try:
            if previous:
                previous(*arguments)
        finally:
            hook()

    worker.on_exit = on_exit


def _run_after_threads(hook: Callable[[], None]) -> None:
    def delays_exit(thread: threading.Thread) -> bool:
        return not thread.daemon and thread.name != _EXIT_THREAD and thread.is_alive()

    def run() -> None:
        while thread := next(filter(delays_exit, threading.enumerate()), None):
            thread.join()
        hook()

    if is_running():
        threading.Thread(target=run, name=_EXIT_THREAD, daemon=False).start()
