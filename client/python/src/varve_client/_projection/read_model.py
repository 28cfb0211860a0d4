"""A projection with typed handlers, which parks failing sources."""

import asyncio
from collections.abc import Sequence

from .._append.types import Appended, origin_of
from .._clock import monotonic
from .._errors import DeadlineExceededError, FailedPreconditionError, LogIdentityMismatchError, VarveError, invalid
from .._waiting import Backoff
from .health import ALL_LOGS
from .parking_applier import ParkingApplier
from .projection import AsyncProjection
from .tables import ParkedSource


class AsyncReadModel(AsyncProjection):
    """Applies each event exactly once to SQL tables, through typed handlers. Any number of instances may run.

    At its start, `run` raises if the tables were built from another selection of events, or by a higher generation. A
    `NewerEventError` among its `failures` lasts until a newer instance has passed that event.
    """

    _applier: ParkingApplier

    @property
    def parked(self) -> Sequence[ParkedSource]:
        """The sources whose rows are incomplete. Each is retried at the start, and then at least every five minutes."""
        logs = self.lag  # A dropped log's rows stay in the tables.
        return [one for one in self._applier.parked.all() if one.log in logs or not self._is_running()]

    async def wait_for(
        self, position: Appended | int | None, *, log: str | None = None, timeout: float | None = None
    ) -> None:
        """Waits until the tables show the result of `decide` or `append`, or all events up to a `position`.

        For a result without events, it waits for the head. It raises `FailedPreconditionError` if a source of the
        result is parked. Otherwise as `AsyncProjection.wait_for`.
        """
        if log is None and self._prefix is not None:
            raise invalid("log", "is required, because this read model has many logs")
        name = self._log.name if log is None else log
        deadline = monotonic() + self._cluster.timeout(timeout)
        result = position if isinstance(position, Appended) else None
        origin = origin_of(result)
        if origin and origin.log != name:
            raise invalid("position", f"is a result of the log {origin.log}, but this wait is for the log {name}")
        if position is None or isinstance(position, Appended):
            position = (result and result.last_position) or await self._logs_by_name(name).head(timeout=timeout)
        await self._wait_for_generation(deadline)
        await super().wait_for(position, log=name, timeout=max(0.001, deadline - monotonic()))
        # The run may have been refused meanwhile.
        await self._wait_for_generation(deadline)
        if not result:
            return
        if origin and origin.identity and self._logs_by_name(name).identity not in (None, origin.identity):
            raise LogIdentityMismatchError(f"the result is of another log named {name}, such as a replaced one")
        applier = self._applier
        parked = self.parked if self._is_running() else await applier.statements.parked(applier.polled(deadline), name)
        for one in parked:
            if one.log == name and one.source in result.versions and one.position <= position:
                message = f"the append has committed, but {self._description} has parked {one.source}: {one.error}"
                raise FailedPreconditionError(message)

    async def _wait_for_generation(self, deadline: float) -> None:
        """The checkpoints of an older generation, or of another selection, say nothing about this one's tables."""
        applier, polls = self._applier, Backoff(0.01, 0.2)
        while not self._is_running():
            cause = self.failures.get(ALL_LOGS)
            try:
                if await applier.has_started(deadline):
                    return
            except VarveError:
                raise
            except Exception as error:  # The process that runs it may be about to create the tables.
                cause = error
            if monotonic() >= deadline:
                message = f"generation {applier.generation.number} of {self._description} has not started"
                raise DeadlineExceededError(f"{message}: no process runs it, or its run has failed") from cause
            await asyncio.sleep(polls.next())

    async def _run(self) -> None:
        check = self._applier.handlers.check_sources
        checking = asyncio.create_task(check(self._log.read, self._description)) if self._prefix is None else None
        try:
            await super()._run()
        finally:
            if checking:
                checking.cancel()
