"""Refuses calls in a process where gRPC would hang."""

import os
import sys

from .._errors import FailedPreconditionError

_grpc_process: int | None = None


def check_process() -> None:
    """gRPC needs threads of its own. They do not survive a fork, and as greenlets they would block all others."""
    global _grpc_process
    if library := _green_thread_library():
        raise FailedPreconditionError(
            f"{library} has patched this process's threads, and gRPC would freeze it; "
            "use real threads, as with gunicorn -k gthread, or asyncio"
        )
    _grpc_process = _grpc_process or os.getpid()
    if _grpc_process != os.getpid():
        raise FailedPreconditionError(
            "this process was forked from one that had used a client; make the first call after forking, or use spawn"
        )


def _green_thread_library() -> str | None:
    if (gevent := sys.modules.get("gevent.monkey")) and gevent.is_module_patched("threading"):
        return "gevent"
    if (eventlet := sys.modules.get("eventlet.patcher")) and eventlet.is_monkey_patched("thread"):
        return "eventlet"
    return None
