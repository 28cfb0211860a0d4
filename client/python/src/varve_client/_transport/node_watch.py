"""Moves reads from a lagging node to one that is up to date. If there is none, they stay.

Every response says whether its node lags. An open stream gets no further headers, so its node is polled.
"""

import asyncio
from collections.abc import Awaitable, Callable

from .._clock import monotonic
from .._errors import UnavailableError, VarveError
from .nodes import Nodes

_POLL_SECONDS = 3.0
#: A probe's timeout, and the minimum interval between checks of one node.
PROBE_SECONDS = 2.0


class NodeWatch:
    def __init__(self, nodes: Nodes, probe: Callable[[str], Awaitable[object]]) -> None:
        """`probe` calls a node for its response headers."""
        self._nodes, self._probe = nodes, probe
        # How to end each open stream, and its node.
        self._streams: dict[Callable[[VarveError], None], str] = {}
        self._checked_at: dict[str, float] = {}
        self._checks: set[asyncio.Task[None]] = set()
        self._poller: asyncio.TimerHandle | None = None

    def add(self, end: Callable[[VarveError], None], address: str) -> None:
        """Polls a stream's node until the stream is removed, and ends the stream once it should resume elsewhere."""
        self._streams[end] = address
        self._poll_later()

    def remove(self, end: Callable[[VarveError], None]) -> None:
        self._streams.pop(end, None)

    def check(self, address: str) -> None:
        """Probes a node, unless it just was. Fails over if it is silent, and leaves it if it lags."""
        now = monotonic()
        self._checked_at = {one: at for one, at in self._checked_at.items() if now - at < PROBE_SECONDS}
        if address not in self._checked_at and len(self._nodes.addresses) > 1:
            self._checked_at[address] = now
            task = asyncio.create_task(self._leave_if_lagging(address))
            self._checks.add(task)
            task.add_done_callback(self._checks.discard)

    async def wait_closed(self) -> None:
        """Waits for the checks, which end with the client's calls."""
        if self._checks:
            await asyncio.wait(self._checks)

    def _poll_later(self) -> None:
        if self._streams and not self._poller:
            self._poller = asyncio.get_running_loop().call_later(_POLL_SECONDS, self._poll)

    def _poll(self) -> None:
        self._poller = None
        for address in set(self._streams.values()):
            self.check(address)
        self._poll_later()

    async def _leave_if_lagging(self, address: str) -> None:
        try:
            await self._probe(address)
        except UnavailableError:
            self._nodes.failed(address)
        except VarveError:
            pass  # The node has rejected the probe, or the client is closed.
        else:
            if self._nodes.is_lagging(address):
                await asyncio.gather(*(self._move(address, one) for one in self._nodes.addresses if one != address))

    async def _move(self, lagging: str, other: str) -> None:
        """Moves to `other` whatever is still on the lagging node, if `other` is up to date."""
        try:
            await self._probe(other)
        except VarveError:
            return
        if self._nodes.is_up_to_date(other):
            self._nodes.replace_if_lagging(other)
            for end in [end for end, address in self._streams.items() if address == lagging]:
                end(UnavailableError(f"{lagging} is lagging"))
