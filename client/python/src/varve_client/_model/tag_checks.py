"""Warns of a load by a tag that was declared after events of its type had been stored."""

import asyncio
import contextlib
from collections.abc import Awaitable, Callable

from .._event_types import EventType
from .._events import Event
from .._filters import Filter
from .._transport.cluster import logger
from .known_events import KnownEvents

#: Returns the first few events or gap markers that match.
ReadOldest = Callable[[Filter], Awaitable[list[Event]]]


class TagChecks:
    """Checks each type and tag once per log, in the background, because a read by type may scan much of the log."""

    def __init__(self) -> None:
        self._checked: set[tuple[str, str, str]] = set()
        self._tasks: set[asyncio.Task[None]] = set()

    def start(self, log: str, known: KnownEvents, filter: Filter, read: ReadOldest) -> None:
        for declared, tag in known.declared_tags(filter):
            if (key := (log, declared.name, tag)) not in self._checked:
                self._checked.add(key)
                self._tasks.add(task := asyncio.create_task(_check(log, declared, tag, read)))
                task.add_done_callback(self._tasks.discard)

    async def wait(self, timeout: float | None = None) -> None:
        if self._tasks:
            await asyncio.wait(self._tasks, timeout=timeout)


async def _check(log: str, declared: EventType, tag: str, read: ReadOldest) -> None:
    # The token may not read that much, or the event may not fit its class.
    with contextlib.suppress(Exception):
        oldest = next((one for one in await read(Filter(types=declared.names)) if not one.is_missing), None)
        if oldest and any(one.startswith(f"{tag}:") for one in declared.missing_tags(oldest)):
            logger.warning(
                "a load selects by the tag '%s', but the %s at position %d of the log %s was stored without it, so"
                " the state misses such events: select them with a field index instead",
                *(tag, oldest.type, oldest.position, log),
            )
