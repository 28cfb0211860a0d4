"""Loads the states of aggregates, through a cache."""

from collections.abc import AsyncGenerator, Callable, Iterable, Sequence
from contextlib import aclosing
from dataclasses import dataclass
from typing import Any, Generic, Protocol, TypeVar
from weakref import WeakKeyDictionary

from .._errors import FailedPreconditionError, Rejection, invalid
from .._events import (
    ERASED,
    MISSING,
    NOTICE,
    SYSTEM_PREFIXES,
    Entry,
    Event,
    NewEvent,
    Timer,
    from_recorded,
    write_entry,
)
from .._filters import Filter, index_names, matches_labels, to_filter, unset_restriction
from .._protocol import pb
from .._transport.log_state import LogState
from .._values import non_empty
from .aggregate import Aggregate

S = TypeVar("S")

# A stub counts too, because its notice may have expired.
_REMOVALS = (ERASED, NOTICE, MISSING)


class Reading(Protocol):
    head: int | None
    removals: pb.RemovalCounts | None

    def pages(self) -> AsyncGenerator[list[Event], None]: ...


@dataclass(frozen=True)
class Loaded(Generic[S]):
    """A state that is never changed, and never given to the application."""

    aggregate: Aggregate[S]
    selected: str | Filter
    original: S
    #: A source's version, or the head of a filter's read.
    reached: int
    removals: pb.RemovalCounts | None

    def state(self) -> S:
        return self.aggregate._copy(self.original)

    def _check_loadable(self, pending: Iterable[tuple[str, Entry, Event]]) -> None:
        state, is_copy = self.original, False
        for field, entry, event in pending:
            if not self._selects(event):
                continue
            try:
                if isinstance(entry, NewEvent):
                    state, is_copy = self.aggregate._apply(state if is_copy else self.state(), event), True
                elif declared := self.aggregate._known.type_of(event):
                    declared.decode(event)
            except Exception as error:
                # Without a cause: a consumer would leave a NewerEventError to another instance, which would fail too.
                raise invalid(field, f"would stop later loads: {error!r}") from None

    def _selects(self, event: Event) -> bool:
        if isinstance(self.selected, str):
            return event.source == self.selected
        # Only a node can match fields.
        return not index_names(self.selected) and matches_labels(self.selected, event)


def check_loadable(loads: Sequence[Loaded[Any]], entries: Sequence[Entry]) -> None:
    """Folds a decision's events into a copy of each state, and refuses one that would stop later loads."""
    fields = {f"append.events[{index}]": entry for index, entry in enumerate(entries if loads else ())}
    pending = [(field, entry, event) for field, entry in fields.items() if (event := _pending(field, entry))]
    for loaded in loads:
        loaded._check_loadable(pending)


def _pending(field: str, entry: Entry) -> Event | None:
    """The event that an entry appends, now or when its timer fires."""
    event = entry.event if isinstance(entry, Timer) else entry
    if not isinstance(event, NewEvent):
        return None
    write_entry(field, event, message := pb.NewEvent())
    names = "source type data tags metadata source_type stream_type stream_id content_type".split()
    return from_recorded(pb.RecordedEvent(**{name: getattr(message, name) for name in names}))


class States:
    """A client's cached states. Only its event loop uses them."""

    def __init__(self) -> None:
        # By aggregate, in the order of their last use. They must not refer to their aggregate, which would keep it.
        self._caches: WeakKeyDictionary[Aggregate[Any], dict[object, tuple[Any, int, Any]]] = WeakKeyDictionary()

    async def load(
        self, log: LogState, read: Callable[[str | Filter, int], Reading], aggregate: Aggregate[S], what: str | Filter
    ) -> Loaded[S]:
        """Loads the current state from a pinned log.

        `read` gets a source and a version, or a filter and a position, to start from.
        """
        selected = _select(aggregate, what)
        cache = self._caches.setdefault(aggregate, {})
        name = (log.name, selected if isinstance(selected, str) else to_filter(selected).SerializeToString())
        cached = cache.get((log.identity, name))
        loaded = await _catch_up(read, Loaded(aggregate, selected, *cached), cached=True) if cached else None
        # The cached state may hold erased data, and the next read may fail.
        cache.pop((log.identity, name), None)
        while not loaded:
            loaded = await _catch_up(read, Loaded(aggregate, selected, aggregate._start(), 0, None), cached=False)
        is_cacheable = loaded.reached > 0 if isinstance(selected, str) else loaded.removals is not None
        if is_cacheable and log.identity:
            cache[log.identity, name] = loaded.original, loaded.reached, loaded.removals
        if len(cache) > aggregate._cache_size:
            del cache[next(iter(cache))]
        return loaded


def _select(aggregate: Aggregate[Any], what: str | Filter) -> str | Filter:
    if not isinstance(aggregate, Aggregate):
        raise invalid("aggregate", f"must be an Aggregate, but is {type(aggregate).__name__}")
    if not isinstance(what, Filter):
        return non_empty("source", what)
    if unset := unset_restriction(what):
        raise invalid(unset, "is None, and so would select all events")
    return aggregate._known.complete(what)


async def _catch_up(read: Callable[[str | Filter, int], Reading], start: Loaded[S], cached: bool) -> Loaded[S] | None:
    """Returns None if events in a cached state may be gone."""
    aggregate, selected = start.aggregate, start.selected
    source = selected if isinstance(selected, str) else None
    reading = read(selected, start.reached + 1)
    state, version = start.original, start.reached
    async with aclosing(reading.pages()) as pages:
        async for page in pages:
            # Neither an erasure nor an expiry adds an event that a filter matches, but both change the log's counts.
            if cached and ((not source and reading.removals != start.removals) or any(map(_is_removal, page))):
                return None
            if cached and page and version == start.reached:
                state = start.state()
            for event in page:
                try:
                    state = _fold(aggregate, source, state, event)
                except Exception:
                    # The cause may be an event in the cached state, whose erasure notice comes later.
                    if cached and await _has_removal(pages):
                        return None
                    raise
                version = event.version if source else event.position
    return Loaded(aggregate, selected, state, version if source else reading.head or 0, reading.removals)


def _fold(aggregate: Aggregate[S], source: str | None, state: S, event: Event) -> S:
    try:
        if event.is_erased or event.is_missing:
            return aggregate._apply_gone(state, event, source)
        # System records are not the application's events, and can expire uncounted.
        if event.type == NOTICE or (not source and event.source.startswith(SYSTEM_PREFIXES)):
            return state
        return aggregate._apply(state, event)
    except Rejection as rejection:
        # A consumer would acknowledge its event.
        message = f"a fold has raised a rejection at position {event.position}, but only a command can reject"
        raise FailedPreconditionError(message) from rejection


async def _has_removal(pages: AsyncGenerator[list[Event], None]) -> bool:
    async for page in pages:
        if any(map(_is_removal, page)):
            return True
    return False


def _is_removal(event: Event) -> bool:
    return event.type in _REMOVALS
