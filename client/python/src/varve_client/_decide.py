"""Decisions: appends that are conditional on everything that was read for them."""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine, Hashable
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any, Literal, TypeAlias, TypeVar

from ._append.causation import Reaction
from ._append.types import Appended, to_entries
from ._append_id import AppendId
from ._conditions import Condition, ConflictError, ExpectedVersion, Scope
from ._deciding import Deciding
from ._errors import (
    AppendIdReusedError,
    EventsGoneError,
    LogIdentityMismatchError,
    Rejection,
    VarveError,
    invalid,
)
from ._events import ERASED, MISSING, Entries, Entry, Event
from ._filters import Filter, index_names
from ._log_base import LogBase
from ._model.aggregate import Aggregate
from ._model.states import Loaded, fold_new_events, state_name
from ._model.turns import Turn
from ._protocol import pb
from ._values import integer
from ._waiting import Backoff, resolve

S = TypeVar("S")
T = TypeVar("T")

# These calls have committed nothing, for a reason that other events could have avoided.
_REFUSALS = (
    "EVENTS_GONE",
    "INVALID_ARGUMENT",
    "PERMISSION_DENIED",
    "FAILED_PRECONDITION",
    "SCOPE_TOO_WIDE",
    "STORAGE_FULL",
)


def _is_failed_call(error: Exception) -> bool:
    return isinstance(error, VarveError) and error.code not in _REFUSALS


class _Repeat(Enum):
    """Why a run that has appended nothing is repeated, without counting as an attempt."""

    #: Its states may have been stale.
    UNPROVEN = auto()
    #: It has lost a conflict on such states, or other commands are queued at one of its states.
    CONTENDED = auto()


class Unfinished:
    """Counts a callback's calls that have not finished, so that a missing `await` is an error and not a lost step."""

    def __init__(self) -> None:
        self.count = 0
        #: How many of those nobody has begun to await.
        self.unstarted = 0

    def track(self, call: Callable[[], Awaitable[T]]) -> Coroutine[Any, Any, T]:
        async def run() -> T:
            self.unstarted -= 1
            try:
                # A decision's own calls of the client are not its decider's.
                with Deciding(None):
                    return await call()
            finally:
                self.count -= 1

        self.count += 1
        self.unstarted += 1
        return run()


class AsyncDecision:
    """Reads for one attempt of a decision. Everything that it reads becomes a condition of the append."""

    def __init__(self, log: LogBase, timeout: float | None, may_guess: bool = False) -> None:
        self._log, self._timeout, self._may_guess = log, timeout, may_guess
        #: Whether a state may be stale, so that only a committed append proves it.
        self._is_unproven = False
        self._conditions: list[Condition] = []
        #: The names of the sources and filters that it has read.
        self._states: set[Hashable] = set()
        self._reads = Unfinished()
        self._loads: list[Loaded[Any]] = []

    def load(self, aggregate: Aggregate[S], what: str | Filter) -> Coroutine[Any, Any, S]:
        """Returns the current state of an `aggregate`, for `what`: a source, or a filter such as an `EventTag`'s.

        The state is the caller's own copy, and does not include the events that this decision will append. In a
        decider's first run, a source's state may be stale. Unless that run commits, it is repeated on current states.
        Raises `NewerEventError` at a type or generation that the aggregate does not know.
        """
        return self._reads.track(lambda: self._load(aggregate, what))

    def read(
        self, source: str | None = None, *, filter: Filter | None = None, include_gone: bool = False
    ) -> Coroutine[Any, Any, list[Event]]:
        """Returns all events of a `source`, or all that match a `filter`, oldest first.

        Erased or expired events raise `EventsGoneError`; with `include_gone`, their stubs and gap markers are returned.
        """
        return self._reads.track(lambda: self._read(source, filter, include_gone))

    def version(self, source: str) -> Coroutine[Any, Any, int]:
        """Returns the version of a `source` without reading its events; 0 if it has none."""
        return self._reads.track(lambda: self._version(source))

    def has_share(
        self,
        source: str,
        access: Literal["read", "read_and_append"],
        *,
        user: str | None = None,
        client: str | None = None,
    ) -> Coroutine[Any, Any, bool]:
        """Returns whether a caller's shares give at least this `access`. Otherwise as `AsyncLog.check_share`."""
        return self._reads.track(lambda: self._has_share(source, access, user, client))

    async def _run(self, decider: "AsyncDecider") -> tuple[list[Entry], Callable[[Appended], None]]:
        """Returns the decider's entries, which later loads can fold, and what to call once they have committed."""
        try:
            with Deciding(self):
                entries = decided_entries(await resolve(decider(self)))
        except Rejection:
            # A coroutine counts as true.
            if self._reads.unstarted:
                raise invalid("decider", "rejected without awaiting one of its reads") from None
            raise
        if self._reads.count:
            raise invalid("decider", "returned before all of its reads had finished; await them")
        return entries, fold_new_events(self._loads, entries)

    async def _load(self, aggregate: Aggregate[S], what: str | Filter) -> S:
        guess = await self._guess(aggregate, what) if self._may_guess and isinstance(what, str) else None
        loaded = guess or await self._log._load(aggregate, what, self._timeout, "decision")
        if isinstance(loaded.selected, str):
            self._require_version(loaded.selected, loaded.reached)
        else:
            self._require_scope(loaded.selected, loaded.reached)
        self._loads.append(loaded)
        return loaded.state()

    async def _guess(self, aggregate: Aggregate[S], source: str) -> Loaded[S] | None:
        """Returns None if stale events may have failed the load: a decider may catch that, and no append proves it."""
        try:
            loaded = await self._log._load(aggregate, source, self._timeout, "guess")
        except Exception as error:
            if _is_failed_call(error):
                raise
            return None
        self._is_unproven = True
        return loaded

    async def _read(self, source: str | None, filter: Filter | None, include_gone: bool) -> list[Event]:
        if source is None and filter is None:
            raise invalid("source", "a decision reads a source or a filter")
        read = self._log._read(source, filter, pb.ReadRequest(tell_missing=True), self._timeout)
        events = await read.all()
        if filter:
            self._require_scope(filter, read.head or 0)
        elif source is not None:
            self._require_version(source, events[-1].version if events else 0)
        gone = [event for event in events if event.type in (ERASED, MISSING)]
        if gone and not include_gone:
            how = "is erased" if gone[0].is_erased else "has expired"
            advice = "pass include_gone=True to decide anyway"
            if filter and gone[0].is_missing:
                advice += (
                    ". An expired event may have matched the filter: it had a tag of the same name or a value in the "
                    "index, or it expired before the index was ready or format level 8 was active"
                    ". To narrow the filter, add its types, source type or source"
                )
            raise EventsGoneError(f"the decision reads position {gone[0].position}, which {how}; {advice}")
        return events

    async def _version(self, source: str) -> int:
        version = await self._log.version(source, timeout=self._timeout)
        self._require_version(source, version)
        return version

    async def _has_share(self, source: str, access: str, user: str | None, client: str | None) -> bool:
        if access not in ("read", "read_and_append"):
            raise invalid("access", f"must be 'read' or 'read_and_append', but is {access!r}")
        check = await self._log.check_share(source, user=user, client=client, timeout=self._timeout)
        for condition in check.conditions:
            self._require(condition)
        return check.access in (access, "read_and_append")

    def _require_version(self, source: str, version: int) -> None:
        self._states.add(state_name(self._log._state, source))
        self._require(ExpectedVersion(source, version))

    def _require_scope(self, filter: Filter, after: int) -> None:
        self._states.add(state_name(self._log._state, filter))
        self._require(Scope(filter, after))
        # A scope after position 0 does not conflict with the drop of an index.
        if not after and index_names(filter):
            self._require(ExpectedVersion("_varve/indexes", 0))

    def _require(self, condition: Condition) -> None:
        if condition not in self._conditions:
            self._conditions.append(condition)


AsyncDecider: TypeAlias = Callable[[AsyncDecision], Awaitable[Entries | None] | Entries | None]


def decided_entries(decided: Entries | None) -> list[Entry]:
    if isinstance(decided, Rejection):
        raise decided
    return [] if decided is None else to_entries(decided)


async def decide(
    log: LogBase,
    decider: AsyncDecider,
    attempts: int,
    append_id: AppendId | None,
    reaction: Reaction | None,
    timeout: float | None,
) -> Appended | None:
    return await log._cluster.tracing._decide(_Execution(log, decider, attempts, append_id, reaction, timeout).run)


@dataclass
class _Execution:
    """The runs of one command."""

    log: LogBase
    decider: AsyncDecider
    attempts: int
    append_id: AppendId | None
    reaction: Reaction | None
    timeout: float | None
    #: From then on it appends even if its turn has ended. Otherwise a slow command would queue for ever.
    has_had_turn: bool = False

    async def run(self) -> Appended | None:
        turn = Turn(self.log._states.turns)
        try:
            return await self._retry(turn)
        finally:
            turn.leave()

    async def _retry(self, turn: Turn) -> Appended | None:
        left = integer("attempts", self.attempts, 1)
        may_guess, backoff = left > 1, Backoff()
        while True:
            decision = AsyncDecision(self.log._pinned(), self.timeout, may_guess)
            try:
                if not isinstance(outcome := await self._attempt(decision), _Repeat):
                    return outcome
            # The id is in use if the same request, decided elsewhere, has just committed.
            except (ConflictError, AppendIdReusedError, LogIdentityMismatchError) as error:
                is_final = isinstance(error, LogIdentityMismatchError) and not decision._log._state.is_forgotten
                if is_final or (left := left - 1) == 0:
                    raise
                outcome = _Repeat.CONTENDED
                if left < self.attempts - 1:
                    turn.leave()
                    await asyncio.sleep(backoff.next())
            may_guess = False
            if outcome is _Repeat.CONTENDED:
                has_waited = await turn.take(decision._states, self.log._cluster.timeout(self.timeout))
                # The command before it has just updated the cache. Only once, because a wrong guess is not counted.
                may_guess, self.has_had_turn = has_waited and not self.has_had_turn, True

    async def _attempt(self, decision: AsyncDecision) -> Appended | _Repeat | None:
        log = decision._log
        if earlier := await self._committed(log):
            return earlier
        try:
            events, cache_states = await decision._run(self.decider)
        except Exception as refusal:
            if (decision._is_unproven or not _is_failed_call(refusal)) and (other := await self._check(decision)):
                return other
            raise
        if not events:
            return await self._check(decision)
        if self.attempts > 1 and not self.has_had_turn and log._states.turns.has_queue(decision._states):
            return _Repeat.CONTENDED
        try:
            appended = await log._append(events, decision._conditions, self.append_id, self.reaction, self.timeout)
        except VarveError as error:
            if decision._is_unproven and isinstance(error, ConflictError):
                return _Repeat.CONTENDED
            if decision._is_unproven and error.code in _REFUSALS:
                return _Repeat.UNPROVEN
            raise
        cache_states(appended)
        return appended

    async def _check(self, decision: AsyncDecision) -> Appended | _Repeat | None:
        """Returns None if the outcome of a run without events stands.

        Several reads may show different moments, and a repeated request or reaction may have read its own events. An
        append without events shows whether the outcome rests on either.
        """
        if decision._is_unproven:
            return _Repeat.UNPROVEN
        if len(decision._conditions) > (0 if self.reaction else 1):
            checked = await decision._log._append([], decision._conditions, None, self.reaction, self.timeout)
            if checked.done_before:
                return checked
        return await self._committed(decision._log)

    async def _committed(self, log: LogBase) -> Appended | None:
        return await log.get_append(self.append_id, timeout=self.timeout) if self.append_id else None
