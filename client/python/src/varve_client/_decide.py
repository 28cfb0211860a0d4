"""Decisions: appends that are conditional on everything that was read for them."""

import asyncio
from collections.abc import Awaitable, Callable, Coroutine
from dataclasses import dataclass
from enum import Enum, auto
from typing import Any, Literal, TypeAlias, TypeVar

from ._append.causation import Reaction
from ._append.types import Appended, to_entries
from ._append_id import AppendId
from ._conditions import ConflictError
from ._deciding import Deciding
from ._decision_reads import REFUSALS, DecisionReads, is_failed_call
from ._errors import (
    AppendIdReusedError,
    LogIdentityMismatchError,
    Rejection,
    VarveError,
    invalid,
)
from ._events import Entries, Entry, Event
from ._filters import Filter
from ._log_base import LogBase
from ._model.aggregate import Aggregate
from ._model.states import fold_new_events
from ._model.turns import Turn
from ._values import integer
from ._waiting import Backoff, resolve

S = TypeVar("S")
T = TypeVar("T")


class _Repeat(Enum):
    """Why a run that has appended nothing is repeated, without counting as an attempt."""

    #: Its states may have been stale.
    UNPROVEN = auto()
    #: It has lost a conflict on such states, or other commands are queued at one of its states.
    CONTENDED = auto()
    #: Its outcome rests on states that may never have held together.
    INCONSISTENT = auto()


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

    def __init__(self, reads: DecisionReads) -> None:
        self._reads, self._log = reads, reads.log
        self._calls = Unfinished()

    def load(self, aggregate: Aggregate[S], what: str | Filter) -> Coroutine[Any, Any, S]:
        """Returns the current state of an `aggregate`, for `what`: a source, or a filter such as an `EventTag`'s.

        The state is the caller's own copy, and does not include the events that this decision will append. In a
        decider's first run, a source's state may be stale. Unless that run commits, it is repeated on current states.
        Raises `NewerEventError` at a type or generation that the aggregate does not know.
        """
        return self._calls.track(lambda: self._load(aggregate, what))

    def read(
        self, source: str | None = None, *, filter: Filter | None = None, include_gone: bool = False
    ) -> Coroutine[Any, Any, list[Event]]:
        """Returns all events of a `source`, or all that match a `filter`, oldest first.

        Erased or expired events raise `EventsGoneError`; with `include_gone`, their stubs and gap markers are returned.
        """
        return self._calls.track(lambda: self._reads.read(source, filter, include_gone))

    def version(self, source: str) -> Coroutine[Any, Any, int]:
        """Returns the version of a `source` without reading its events; 0 if it has none."""
        return self._calls.track(lambda: self._reads.version(source))

    def has_share(
        self,
        source: str,
        access: Literal["read", "read_and_append"],
        *,
        user: str | None = None,
        client: str | None = None,
    ) -> Coroutine[Any, Any, bool]:
        """Returns whether a caller's shares give at least this `access`. Otherwise as `AsyncLog.check_share`."""
        return self._calls.track(lambda: self._reads.has_share(source, access, user, client))

    async def _run(self, decider: "AsyncDecider") -> tuple[list[Entry], Callable[[Appended], None]]:
        """Returns the decider's entries, which later loads can fold, and what to call once they have committed."""
        try:
            with Deciding(self):
                entries = decided_entries(await resolve(decider(self)))
        except Rejection:
            # A coroutine counts as true.
            if self._calls.unstarted:
                raise invalid("decider", "rejected without awaiting one of its reads") from None
            raise
        if self._calls.count:
            raise invalid("decider", "returned before all of its reads had finished; await them")
        return entries, fold_new_events(self._reads.loads, entries)

    async def _load(self, aggregate: Aggregate[S], what: str | Filter) -> S:
        return (await self._reads.load(aggregate, what)).state()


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
        left, backoff = integer("attempts", self.attempts, 1), Backoff()
        reads = self._new_reads(may_guess=left > 1)
        while True:
            try:
                outcome = await self._attempt(reads)
                if outcome is _Repeat.INCONSISTENT:
                    reads = await reads.again_at_one_position()
                    continue
            # The id is in use if the same request, decided elsewhere, has just committed.
            except (ConflictError, AppendIdReusedError, LogIdentityMismatchError) as error:
                is_final = isinstance(error, LogIdentityMismatchError) and not reads.log._state.is_forgotten
                if is_final or (left := left - 1) == 0:
                    raise
                outcome = _Repeat.CONTENDED
                if left < self.attempts - 1:
                    turn.leave()
                    await asyncio.sleep(backoff.next())
            if not isinstance(outcome, _Repeat):
                return outcome
            reads = self._new_reads(may_guess=outcome is _Repeat.CONTENDED and await self._take(turn, reads))

    def _new_reads(self, may_guess: bool) -> DecisionReads:
        return DecisionReads(self.log._pinned(), self.timeout, may_guess)

    async def _take(self, turn: Turn, reads: DecisionReads) -> bool:
        """Returns whether to trust the cache, which the command before has just updated."""
        # Only once, because a wrong guess is not counted.
        is_first, self.has_had_turn = not self.has_had_turn, True
        return await turn.take(reads.states, self.log._cluster.timeout(self.timeout)) and is_first

    async def _attempt(self, reads: DecisionReads) -> Appended | _Repeat | None:
        log = reads.log
        if earlier := await self._committed(log):
            return earlier
        try:
            events, cache_states = await AsyncDecision(reads)._run(self.decider)
        except Exception as refusal:
            if (reads.is_unproven or not is_failed_call(refusal)) and (other := await self._check(reads)):
                return other
            raise
        if not events:
            return await self._check(reads)
        if self.attempts > 1 and not self.has_had_turn and log._states.turns.has_queue(reads.states):
            return _Repeat.CONTENDED
        try:
            appended = await log._append(events, reads.conditions, self.append_id, self.reaction, self.timeout)
        except VarveError as error:
            if reads.is_unproven and isinstance(error, ConflictError):
                return _Repeat.CONTENDED
            if reads.is_unproven and error.code in REFUSALS:
                return _Repeat.UNPROVEN
            raise
        cache_states(appended)
        return appended

    async def _check(self, reads: DecisionReads) -> Appended | _Repeat | None:
        """Returns None if the outcome of a run without events stands.

        Several reads may show different moments, and a repeated request or reaction may have read its own events. An
        append without events shows whether the outcome rests on either.
        """
        if reads.is_unproven:
            return _Repeat.UNPROVEN
        if not reads.show_one_moment or (self.reaction and reads.conditions):
            try:
                checked = await reads.log._append([], reads.conditions, None, self.reaction, self.timeout)
                if checked.done_before:
                    return checked
            # The log finds an earlier reaction before it checks conditions.
            except ConflictError:
                if not reads.show_one_moment:
                    if self.attempts == 1 or reads.as_of:
                        raise
                    return _Repeat.INCONSISTENT
        return await self._committed(reads.log)

    async def _committed(self, log: LogBase) -> Appended | None:
        return await log.get_append(self.append_id, timeout=self.timeout) if self.append_id else None
