"""Field indexes, which find events by a value in their data or metadata."""

import asyncio
from collections.abc import Collection, Sequence
from dataclasses import KW_ONLY, dataclass
from typing import Literal

from ._clock import monotonic
from ._collections import collection, texts
from ._errors import DeadlineExceededError, FailedPreconditionError, UnimplementedError, invalid
from ._protocol import pb, rpc
from ._transport.cluster import Cluster
from ._values import flag, text

_POLL_SECONDS = 0.1
_STATES: dict[int, Literal["building", "ready", "dropping"]] = {
    pb.INDEX_STATE_BUILDING: "building",
    pb.INDEX_STATE_READY: "ready",
    pb.INDEX_STATE_DROPPING: "dropping",
}


@dataclass(frozen=True, kw_only=True)
class IndexField:
    """Where events have an index's values. Set one of `data`, `metadata` and `event_id`."""

    #: A JSON pointer into the payload, such as "/coupon".
    data: str | None = None
    #: A JSON pointer into the metadata.
    metadata: str | None = None
    #: Whether the value is the event's `id`.
    event_id: bool = False
    #: 1 to 64 event types; by default, all.
    types: Collection[str] | None = None

    def __post_init__(self) -> None:
        if self.types is not None:
            object.__setattr__(self, "types", tuple(texts("field.types", self.types)))
            if not self.types:
                raise invalid("field.types", "must not be empty; leave it out to index all")


@dataclass(frozen=True)
class Index:
    """The definition of a field index. It indexes strings, integers, and the elements of arrays of them."""

    #: 1 to 64 characters of `A-Za-z0-9._-`, starting with a letter or digit.
    name: str
    #: 1 to 16. An event has the values of all fields that apply to its type.
    fields: Sequence[IndexField]
    _: KW_ONLY
    #: Whether A-Z match a-z.
    ignore_case: bool = False

    def __post_init__(self) -> None:
        object.__setattr__(self, "fields", tuple(collection("index.fields", self.fields, "IndexField")))


@dataclass(frozen=True)
class IndexStatus:
    """A field index and its progress."""

    #: With its fields and types sorted.
    definition: Index
    #: Filters can name only an index that is ready.
    state: Literal["building", "ready", "dropping"]
    #: The positions still to be indexed, or to be cleared after a drop.
    remaining_positions: int
    total_positions: int
    #: The events that have a value, without erased and expired ones.
    indexed_events: int
    #: The events that are not JSON, have another kind of value, or exceed a limit.
    unindexable_events: int
    #: The newest ten of those, newest first.
    unindexable_positions: Sequence[int]
    #: An upper bound of the expired positions that may have had a value; 0 if there is none.
    newest_expired: int


class AsyncIndexes:
    """A log's field indexes. Changes need format level 7 and the right `indexes`.

    A `timeout` is in seconds, and covers all retries; by default, it is the client's.
    """

    def __init__(self, cluster: Cluster, log: str) -> None:
        self._cluster, self._log = cluster, log

    async def create(self, index: Index, *, timeout: float | None = None) -> IndexStatus:
        """Creates the `index` unless it exists. It builds in the background.

        Raises `FailedPreconditionError` if its name has another definition.
        """
        request = pb.CreateIndexRequest(log=self._log, definition=_to_definition(index))
        return _from_status((await self._cluster.call(rpc.CreateIndex, request, timeout)).status)

    async def ensure(self, index: Index, *, timeout: float | None = None) -> IndexStatus:
        """Like `create`, but waits until the `index` is ready. After the timeout it raises; the build continues."""
        deadline = monotonic() + self._cluster.timeout(timeout)
        status = await self.create(index, timeout=timeout)
        while status.state != "ready":
            if (left := deadline - monotonic() - _POLL_SECONDS) < _POLL_SECONDS:
                progress = f"{status.remaining_positions} of {status.total_positions} positions remain"
                raise DeadlineExceededError(f"the index '{index.name}' is still building: {progress}")
            await asyncio.sleep(_POLL_SECONDS)
            current = {one.definition: one for one in await self.list(timeout=left) if one.state != "dropping"}
            if status.definition not in current:
                raise FailedPreconditionError(f"the index '{index.name}' was dropped while it was building")
            status = current[status.definition]
        return status

    async def list(self, *, timeout: float | None = None) -> Sequence[IndexStatus]:
        """Returns the indexes in the order of their creation, including those being dropped."""
        response = await self._cluster.call(rpc.ListIndexes, pb.ListIndexesRequest(log=self._log), timeout)
        return [_from_status(status) for status in response.indexes]

    async def drop(self, name: str, *, timeout: float | None = None) -> bool:
        """Drops an index, and frees its `name`. Returns False if there was none, possibly after an earlier attempt."""
        request = pb.DropIndexRequest(log=self._log, name=text("name", name))
        return (await self._cluster.call(rpc.DropIndex, request, timeout)).dropped


def _to_definition(index: object) -> pb.IndexDefinition:
    if not isinstance(index, Index):
        raise invalid("index", f"must be an Index, but is {type(index).__name__}")
    return pb.IndexDefinition(
        name=text("index.name", index.name),
        fields=[_to_field(field) for field in index.fields],
        ignore_case=flag("index.ignore_case", index.ignore_case),
    )


def _to_field(field: object) -> pb.IndexField:
    match field:
        case IndexField(data=str(pointer), metadata=None, event_id=False, types=types):
            return pb.IndexField(types=types, data=text("field.data", pointer))
        case IndexField(data=None, metadata=str(pointer), event_id=False, types=types):
            return pb.IndexField(types=types, metadata=text("field.metadata", pointer))
        case IndexField(data=None, metadata=None, event_id=True, types=types):
            return pb.IndexField(types=types, id=True)
    raise invalid("index.fields", f"must have IndexFields with one of data, metadata and event_id, but has {field!r}")


def _from_status(status: pb.IndexStatus) -> IndexStatus:
    if status.state not in _STATES:
        raise UnimplementedError("an index has a state unknown to this client")
    fields = [
        IndexField(
            data=field.data if field.HasField("data") else None,
            metadata=field.metadata if field.HasField("metadata") else None,
            event_id=field.id,
            types=list(field.types) or None,
        )
        for field in status.definition.fields
    ]
    return IndexStatus(
        Index(status.definition.name, fields, ignore_case=status.definition.ignore_case),
        _STATES[status.state],
        status.remaining_positions,
        status.total_positions,
        status.indexed_events,
        status.unindexable_events,
        list(status.unindexable_positions),
        status.newest_expired,
    )
