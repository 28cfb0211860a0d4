"""Finds the events that make a transaction fail. It uses no savepoints, which some ORM sessions do not survive."""

import asyncio
import contextlib
from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from dataclasses import dataclass, field

from .._clock import monotonic
from .._errors import deferral_in
from .._events import Event
from .database_errors import is_database_fault, is_network_fault
from .tables import Sql

# The pauses between an event's attempts. They outlast a deadlock, and hold up its log.
_RETRY_DELAYS = (0.02, 0.1)
# Failures that follow each other so closely have a common cause, which no pause would outlast.
_BURST_SECONDS = 1
# How long failures are collected before they are committed.
_COLLECT_SECONDS = 1


@dataclass
class Attempt:
    """One transaction's share of a list of events."""

    events: Sequence[Event]
    #: By index, the errors of the events that have failed in earlier attempts and must not be handled again.
    failed: Mapping[int, Exception]
    started: list[int] = field(default_factory=list)
    has_raised: bool = False
    is_connected: bool = False

    def is_of_database(self, error: Exception) -> bool:
        """Whether any other event would have failed too."""
        return is_database_fault(error) or (is_network_fault(error) and not self.is_connected)

    @contextlib.asynccontextmanager
    async def tracking(self, index: int, sql: Sql) -> AsyncIterator[None]:
        """Notes how an event's handler ends."""
        self.started.append(index)
        try:
            yield
        except Exception as error:
            self.has_raised = True
            # The handler may have called another service.
            self.is_connected = is_network_fault(error) and await _is_usable(sql)
            raise


class Attempts:
    def __init__(self) -> None:
        self._burst_until = 0.0

    async def commit_leading(
        self,
        events: Sequence[Event],
        may_leave_out: Callable[[Event, Exception], bool],
        transact: Callable[[Attempt], Awaitable[int]],
    ) -> int:
        """Commits as many of the leading events as succeed together, or may be left out.

        `may_leave_out` decides about an event that keeps failing through no fault of the database; if not, this raises
        once the failures before that event are committed.
        """
        failed: dict[int, Exception] = {}
        commit_at, delays = monotonic() + _COLLECT_SECONDS, list(_RETRY_DELAYS)
        while True:
            try:
                return await transact(attempt := Attempt(events, failed))
            except Exception as caught:
                if not (started := attempt.started):
                    raise
                error = caught
            index = started[-1 if attempt.has_raised else len(started) // 2]
            # An event is blamed only if it has failed alone, because an earlier handler may have swallowed an error.
            if index != started[0]:
                events = events[:index]
            elif delays and monotonic() >= self._burst_until and not deferral_in(error):
                await asyncio.sleep(delays.pop(0))
            # Leaving it out reorders sources, which a fault of the whole database must not do.
            elif not attempt.is_of_database(error) and may_leave_out(events[index], error):
                failed[index], self._burst_until = error, monotonic() + _BURST_SECONDS
                if monotonic() >= commit_at:
                    events = events[: index + 1]
            elif failed and index:
                events = events[:index]
            else:
                raise error


async def _is_usable(sql: Sql) -> bool:
    with contextlib.suppress(Exception):
        await sql("SELECT 1")
        return True
    return False
