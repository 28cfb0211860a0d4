"""Warns when a program ends without stopping a consumer or read model."""

import atexit
import contextlib
import os
import sys
import traceback
from collections.abc import Iterator

from ._transport.cluster import Cluster, logger

# One entry for each call of `run` in progress, with its process id, because a forked child inherits the list.
_armed: list[tuple[int, "ExitWarning"]] = []


class ExitWarning:
    """The warning of one consumer or read model. It is logged at most once."""

    def __init__(self, cluster: Cluster, description: str) -> None:
        self._cluster, self._description = cluster, description
        self.suppressed = False

    @contextlib.contextmanager
    def armed(self) -> Iterator[None]:
        _armed.append(entry := (os.getpid(), self))
        try:
            yield
        except (KeyboardInterrupt, SystemExit):
            self.suppressed = True
            raise
        finally:
            _armed.remove(entry)

    def log_if_loop_is_ending(self) -> None:
        """For a loop callback. Only the stack shows whether the program cancelled a task, or `asyncio.run` did."""
        if any(frame.f_code.co_name == "_cancel_all_tasks" for frame, _ in traceback.walk_stack(sys._getframe())):
            self._log("asyncio.run is ending", sys.exc_info()[1])

    def _log(self, ending: str, cause: BaseException | None) -> None:
        if not (self.suppressed or self._cluster.closed or isinstance(cause, KeyboardInterrupt)):
            remedy = "wait for its run() to return, or close the client first"
            logger.warning("%s while %s is running; %s", ending, self._description, remedy)
        self.suppressed = True


@atexit.register
def log_exit_warnings(cluster: Cluster | None = None) -> None:
    """Names the running consumers and read models of one client, or of all."""
    for process, warning in _armed.copy():
        if process == os.getpid() and cluster in (None, warning._cluster):
            warning._log("the process is exiting", getattr(sys, "last_value", None))
