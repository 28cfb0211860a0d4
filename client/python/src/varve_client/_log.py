"""The handle of one log."""

from collections.abc import AsyncGenerator, Coroutine, Iterable, Sequence
from datetime import datetime
from types import EllipsisType
from typing import Any
from uuid import UUID, uuid4

from ._append.appender import Appender
from ._append.types import (
    Appended,
    AppendId,
    Condition,
    ExpectedVersion,
    FailedCondition,
    Scope,
    ShareCheck,
    conflict,
    from_appended,
    to_append,
    to_append_id,
    to_condition,
    to_entries,
)
from ._decide import AsyncDecider, decide
from ._erasure import ErasureReport, erase
from ._errors import FailedPreconditionError, InvalidArgumentError, ScopeTooWideError, UnimplementedError, invalid
from ._events import Entries, Entry, Event, PendingTimer, from_new_event, from_recorded
from ._filters import Filter, to_selection
from ._protocol import Message, Method, pb, rpc
from ._read.batches import ReadBatches
from ._read.read import Read
from ._read.subscribe import subscribe
from ._shares import Share, from_access, from_share, to_holder, to_holders
from ._streams import AsyncStream
from ._transport.cluster import Cluster
from ._transport.log_state import LogState
from ._values import at_most_one, collection, from_timestamp, integer, text, to_timestamp

# What commits between two reads of a scope is not what makes it too wide, so more would not help.
_MAX_NARROWINGS = 3


class AsyncLog:
    """One log. Calls raise `VarveError`. A `timeout` is in seconds, and covers all retries."""

    def __init__(self, cluster: Cluster, batches: ReadBatches, state: LogState) -> None:
        self._cluster, self._batches, self._state = cluster, batches, state
        self._appender = Appender(cluster, state)

    @property
    def name(self) -> str:
        return self._state.name

    @property
    def identity(self) -> UUID | None:
        """The log's identity, once a node has named it. A log with another one raises `LogIdentityMismatchError`."""
        return UUID(bytes=self._state.identity) if self._state.identity else None

    def forget_identity(self) -> None:
        """Accepts whichever log responds next, as after a restore. Earlier positions may then mean other events."""
        self._state.identity, self._state.head = b"", None

    def append(
        self,
        events: Entries,
        *,
        expected_version: int | None = None,
        conditions: Iterable[Condition] = (),
        append_id: AppendId | None = None,
        timeout: float | None = None,
    ) -> Coroutine[Any, Any, Appended]:
        """Atomically appends up to 4,096 events, timers and shares of 4 MiB in total, and retries under one append id.

        `expected_version` is the version that the events' only source must have; 0 means that it has no event.
        Raises `ConflictError` if a condition does not hold, and `OutcomeUnknownError` if the append may have
        committed. An append that is cancelled or interrupted may commit too; with `append_id`, you can repeat it.
        """
        return self._append(*self._conditional(events, expected_version, conditions), append_id, None, timeout)

    async def decide(
        self,
        decider: AsyncDecider,
        *,
        attempts: int = 20,
        append_id: AppendId | None = None,
        timeout: float | None = None,
    ) -> Appended | None:
        """Appends what the decider returns, provided that nothing it has read has changed.

        After a conflict it runs again, so it must have no other effect. Returns None if it returns nothing, and raises
        what it raises. If `append_id` has committed, returns that result. The timeout applies to each read and append.
        """
        return await decide(self, decider, attempts, append_id, None, timeout)

    async def new_append_id(self, *, timeout: float | None = None) -> AppendId:
        """Returns an id for an append that you may repeat yourself, for example after a restart."""
        return AppendId(uuid4(), await self.head(timeout=timeout))

    async def get_append(self, append_id: AppendId, *, timeout: float | None = None) -> Appended | None:
        """Returns the result of the append with this id, or None if it has not committed so far."""
        response = await self._call(rpc.GetAppend, timeout, append_id=to_append_id(append_id))
        return from_appended(response.appended) if response.HasField("appended") else None

    def read(
        self,
        source: str | None = None,
        *,
        filter: Filter | None = None,
        from_position: int | None = None,
        from_version: int | None = None,
        backward: bool = False,
        limit: int | None = None,
        tell_missing: bool = False,
        tell_erasures: bool = False,
        local: bool = False,
        at_least: int = 0,
        timeout: float | None = None,
    ) -> AsyncStream[Event]:
        """The events of a source, of a filter or of the whole log that exist when the iteration begins.

        The start is inclusive. Expired events raise `EventsGoneError`, unless `tell_missing` asks for gap markers.
        `tell_erasures` lets erasure notices pass the filter. With `local`, a node may serve stale data, but not before
        it has the position `at_least`. The timeout applies to each wait for the nodes.
        """
        at_most_one(from_position=from_position, from_version=from_version)
        read = self._read(
            source,
            filter,
            timeout,
            from_position=_optional("from_position", from_position),
            from_version=_optional("from_version", from_version),
            limit=0 if limit is None else integer("limit", limit, 1),
            backward=backward,
            tell_missing=tell_missing,
            tell_erasures=tell_erasures,
            consistency={"local": local, "at_least": integer("at_least", at_least)},
        )
        return AsyncStream(read.pages())

    def subscribe(
        self,
        source: str | None = None,
        *,
        filter: Filter | None = None,
        after_position: int | None = None,
        after_version: int | None = None,
        tell_missing: bool = False,
        tell_erasures: bool = False,
        name: str = "",
    ) -> AsyncStream[Event]:
        """Existing and then new events, selected as in `read`, without gaps or duplicates.

        It retries through any outage and logs warnings meanwhile; other errors raise. For new events only, start after
        `head()`. Operators see the `name` in metrics.
        """
        at_most_one(after_position=after_position, after_version=after_version)
        request = pb.SubscribeRequest(
            log=self.name,
            **to_selection(source, filter),
            after_position=_optional("after_position", after_position),
            after_version=_optional("after_version", after_version),
            tell_missing=tell_missing,
            tell_erasures=tell_erasures,
            name=text("name", name),
        )
        return AsyncStream(subscribe(self._cluster, self._state, request))

    async def head(self, *, timeout: float | None = None) -> int:
        """Returns the position of the newest event; 0 if the log is empty."""
        return int((await self._call(rpc.GetHead, timeout)).head)

    async def version(self, source: str, *, timeout: float | None = None) -> int:
        """Returns a source's version; 0 if it has no event."""
        return int((await self._call(rpc.GetSource, timeout, source=text("source", source))).version)

    async def position_at(self, time: datetime, *, timeout: float | None = None) -> int:
        """Returns the newest position recorded at or before a time; 0 if there is none."""
        return int((await self._call(rpc.GetPosition, timeout, recorded=to_timestamp("time", time))).position)

    def list_sources(self, prefix: str = "", *, timeout: float | None = None) -> AsyncStream[str]:
        """The names of the sources that start with the prefix, sorted."""

        async def pages() -> AsyncGenerator[list[str], None]:
            after, more = "", True
            while more:
                page = await self._call(rpc.ListSources, timeout, prefix=text("prefix", prefix), after_source=after)
                after, more = page.sources[-1].source if page.sources else after, page.more
                yield [one.source for one in page.sources]

        return AsyncStream(pages())

    def read_latest(self, source: str, *, key_prefix: str = "", timeout: float | None = None) -> AsyncStream[Event]:
        """The newest event of each of a source's keys, sorted by key, without tombstones."""

        async def pages() -> AsyncGenerator[list[Event], None]:
            fields = {"source": text("source", source), "key_prefix": text("key_prefix", key_prefix)}
            after, as_of, more = "", 0, True
            while more:
                page = await self._call(rpc.ReadLatest, timeout, **fields, after_key=after, as_of=as_of)
                after, as_of, more = page.last_key, page.as_of, page.more
                yield list(map(from_recorded, page.events))

        return AsyncStream(pages())

    def list_timers(self, source: str = "", *, timeout: float | None = None) -> AsyncStream[PendingTimer]:
        """The pending timers of a source or of the whole log, soonest first."""

        async def pages() -> AsyncGenerator[list[PendingTimer], None]:
            after: dict[str, Any] = {}
            more = True
            while more:
                page = await self._call(rpc.ListTimers, timeout, source=text("source", source), **after)
                if more := page.more:
                    after = {"after_due": page.timers[-1].due, "after_position": page.timers[-1].position}
                yield [
                    PendingTimer(one.name, from_timestamp(one.due), from_new_event(one.event)) for one in page.timers
                ]

        return AsyncStream(pages())

    def list_shares(
        self,
        under: str = "",
        *,
        user: str | EllipsisType = ...,
        client: str | EllipsisType = ...,
        timeout: float | None = None,
    ) -> AsyncStream[Share]:
        """The shares whose prefixes start with `under`: a user's, a client's, or everyone's at a lookup per holder."""
        # None, as left by a failed lookup, must not select everyone's.
        ids = {kind: id for kind, id in (("user", user), ("client", client)) if id is not ...}
        fields = {"under": text("under", under), "holder": to_holder(**ids) if ids else None}

        async def pages() -> AsyncGenerator[list[Share], None]:
            after, more = "", True
            while more:
                page = await self._call_shares(rpc.ListShares, timeout, **fields, after=after)
                after, more = page.next, bool(page.next)
                yield list(map(from_share, page.shares))

        return AsyncStream(pages())

    async def check_share(
        self, source: str, *, user: str | None = None, client: str | None = None, timeout: float | None = None
    ) -> ShareCheck:
        """Returns what a caller's shares allow for a source, or for all under a prefix. It ignores other grants.

        Pass the caller's user, its client, or both.
        """
        holders = to_holders(user=user, client=client)
        response = await self._call_shares(rpc.CheckShare, timeout, holders=holders, source=text("source", source))
        conditions = [ExpectedVersion(one.source, one.exactly) for one in response.conditions]
        return ShareCheck(from_access(response.access), conditions)

    async def erase(
        self,
        *,
        source: str | None = None,
        prefix: str | None = None,
        filter: Filter | None = None,
        positions: Iterable[int] | None = None,
        reason: str,
        by: str = "",
        dry_run: bool = False,
        timeout: float | None = None,
    ) -> ErasureReport:
        """Destroys the content of the selected events, of their keys' older events, and of the timers that hold one.

        Pass one of `source`, `prefix`, `filter` and `positions`. The `reason` and `by` stay in the log, so they must
        not contain personal data. It works in atomic steps of 4,096 events; after a failure, call it again. Needs the
        rights `erase` and `read`. The timeout applies to each step.
        """
        request = pb.EraseRequest(reason=text("reason", reason), by=text("by", by), dry_run=dry_run)
        return await erase(self, request, source, prefix, filter, positions, timeout)

    def _read(self, source: str | None, filter: Filter | None, timeout: float | None, **fields: Any) -> Read:
        request = pb.ReadRequest(log=self.name, **to_selection(source, filter), **fields)
        return Read(self._cluster, self._batches, self._state, request, timeout)

    async def _call(self, method: Method, timeout: float | None, **fields: Any) -> Message:
        response = await self._cluster.call(method, timeout, **self._state.fields(), **fields)
        self._state.learn(response.log_identity, getattr(response, "head", 0))
        return response

    async def _call_shares(self, method: Method, timeout: float | None, **fields: Any) -> Message:
        try:
            return await self._call(method, timeout, **fields)
        except UnimplementedError as error:
            raise UnimplementedError(_predates("shares")) from error

    @staticmethod
    def _conditional(
        events: Entries, expected_version: int | None, conditions: Iterable[Condition]
    ) -> tuple[list[Entry], list[Condition]]:
        entries = to_entries(events)
        required = collection("conditions", conditions, "conditions")
        if expected_version is None:
            return entries, required
        sources = {getattr(entry, "source", "") for entry in entries if not isinstance(entry, Share)}
        if len(sources) != 1:
            raise invalid(
                "expected_version", f"needs events of one source, not {len(sources)}; pass conditions instead"
            )
        return entries, [*required, ExpectedVersion(sources.pop(), expected_version)]

    def _append(
        self,
        events: Sequence[Entry],
        conditions: Sequence[Condition],
        append_id: AppendId | None,
        reaction: Message | None,
        timeout: float | None,
    ) -> Coroutine[Any, Any, Appended]:
        """Encodes at once, so that the caller may reuse its objects."""
        append = to_append(events, conditions, append_id)
        if reaction:
            append.reaction.CopyFrom(reaction)
        return self._send(append, conditions, timeout)

    async def _send(self, append: Message, conditions: Sequence[Condition], timeout: float | None) -> Appended:
        for narrowings in range(_MAX_NARROWINGS + 1):
            try:
                response = await self._appender.append(append, timeout)
                break
            except ScopeTooWideError:
                if narrowings == _MAX_NARROWINGS:
                    raise
                await self._narrow_scopes(append, conditions, timeout)
            except InvalidArgumentError as error:
                if feature := _unsupported_feature(error, append):
                    raise FailedPreconditionError(_predates(feature)) from error
                raise
        if response.HasField("appended"):
            return from_appended(response.appended)
        failed = response.conflict.failed
        raise conflict(
            [FailedCondition(conditions[one.index], one.found_version, one.newest.position) for one in failed]
        )

    async def _narrow_scopes(self, append: Message, conditions: Sequence[Condition], timeout: float | None) -> None:
        """Reads through scopes that take the log too long to check, and lets them start at the head instead."""
        head = await self.head(timeout=timeout)
        for index, scope in enumerate(conditions):
            if not isinstance(scope, Scope) or scope.after >= head:
                continue
            matches = self.read(filter=scope.filter, from_position=scope.after + 1, tell_missing=True, timeout=timeout)
            async with matches:
                async for event in matches:
                    if not event.is_missing:
                        raise conflict([FailedCondition(scope, 0, event.position)])
            append.conditions[index].CopyFrom(pb.Condition(**to_condition(Scope(scope.filter, head))))


def _unsupported_feature(error: InvalidArgumentError, append: Message) -> str | None:
    """A node that predates timers or shares takes one for an event without a source."""
    for index, entry in enumerate(append.events):
        if error.field == f"append.events[{index}].source" and "an event needs a source" in str(error):
            return "shares" if entry.HasField("share") else "timers" if entry.timer.source else None
    return None


def _predates(feature: str) -> str:
    return f"this node predates {feature}: upgrade all nodes, then run 'varve cluster activate'"


def _optional(field: str, value: int | None) -> int | None:
    return None if value is None else integer(field, value)
