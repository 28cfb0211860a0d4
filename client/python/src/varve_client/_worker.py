"""What consumers and read models have in common: they run until they are stopped."""

import asyncio

from ._errors import FailedPreconditionError
from ._exit_warning import ExitWarning
from ._transport.cluster import Cluster, logger
from ._waiting import Wakeup


class Worker:
    def __init__(self, cluster: Cluster, description: str) -> None:
        self._cluster = cluster
        self._description = description
        self._exit_warning = ExitWarning(cluster, description)
        self._stopping = False
        self._wakeup = Wakeup()
        self._ended: asyncio.Future[None] | None = None

    def stop(self) -> None:
        """Makes `run` finish its current work and return. Safe in any thread and in signal handlers."""
        self._stopping = True
        self._exit_warning.suppressed = True
        if self._ended and self._is_running():
            self._ended.get_loop().call_soon_threadsafe(self._wakeup.set)

    async def run(self) -> None:
        """Runs once, until `stop` is called or the client closes. Retries through outages, and raises other errors."""
        self._cluster.check_usable()
        if self._ended:
            raise FailedPreconditionError(f"{self._description} can run only once; create a new one")
        self._ended = asyncio.get_running_loop().create_future()
        self._ended.add_done_callback(lambda _: self._exit_warning.log_if_loop_is_ending())
        self._cluster.workers[self._ended] = self.stop
        try:
            with self._exit_warning.armed():
                await self._run()
        except Exception as error:
            # Nobody may be waiting for a background task or thread.
            logger.error("%s has ended: %s", self._description, error)
            raise
        finally:
            del self._cluster.workers[self._ended]
            self._ended.set_result(None)

    def _is_running(self) -> bool:
        return self._ended is not None and not self._ended.done()

    async def _run(self) -> None:
        raise NotImplementedError
