"""Lets one client's commands take turns at a state, instead of conflicting with each other."""

import asyncio
from collections.abc import Hashable, Set

from .._errors import ClientClosedError, DeadlineExceededError

# A slow or hung command delays the next one by at most so many seconds.
MAX_TURN_SECONDS = 1.0


class Turns:
    """A queue for each state that commands have conflicted on, until the last of them leaves it."""

    def __init__(self) -> None:
        # A dict keeps the order, and lets a command leave from the middle.
        self._queues: dict[Hashable, dict[Turn, None]] = {}

    def has_queue(self, states: Set[Hashable]) -> bool:
        return any(state in self._queues for state in states)

    def close(self) -> None:
        for turn in [turn for queue in self._queues.values() for turn in queue]:
            turn._fail(ClientClosedError("the client is closed"))


class Turn:
    """One command's place in the queues. It joins all of them at once, so all have the same order, and no deadlock."""

    def __init__(self, turns: Turns) -> None:
        self._queues = turns._queues
        self._states: Set[Hashable] = frozenset()
        self._started: asyncio.Future[None] | None = None
        self._timer: asyncio.TimerHandle | None = None

    async def take(self, states: Set[Hashable], timeout: float) -> bool:
        """Waits until the command is first at all these states. Returns whether another command was before it."""
        if states <= self._states:
            return False
        self.leave()
        loop = asyncio.get_running_loop()
        self._states, self._started = frozenset(states), loop.create_future()
        for state in states:
            self._queues.setdefault(state, {})[self] = None
        self._start_if_first()
        if waits := not self._started.done():
            problem = f"the command has waited {timeout:g} s for others at the same state; nothing was appended"
            self._timer = loop.call_later(timeout, self._fail, DeadlineExceededError(problem))
            await self._started
        return waits

    def leave(self) -> None:
        states, self._states = self._states, frozenset()
        if self._timer:
            self._timer.cancel()
        for state in states:
            queue = self._queues[state]
            del queue[self]
            if queue:
                next(iter(queue))._start_if_first()
            else:
                del self._queues[state]

    def _start_if_first(self) -> None:
        is_first = all(next(iter(self._queues[state])) is self for state in self._states)
        if is_first and self._started and not self._started.done():
            self._started.set_result(None)
            if self._timer:
                self._timer.cancel()
            self._timer = asyncio.get_running_loop().call_later(MAX_TURN_SECONDS, self.leave)

    def _fail(self, error: Exception) -> None:
        if self._started and not self._started.done():
            self._started.set_exception(error)
