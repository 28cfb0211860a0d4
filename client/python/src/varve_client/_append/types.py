"""Requests and results of appends."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, fields
from datetime import datetime
from typing import NamedTuple
from uuid import UUID

from .._append_id import AppendId
from .._collections import collection
from .._conditions import (  # noqa: F401 - pickles of earlier releases name the conditions in this module
    Condition,
    ExpectedVersion,
    FailedCondition,
    Scope,
    SourceExists,
    write_condition,
)
from .._errors import invalid
from .._event_types import declaration
from .._events import Entries, Entry, write_entry
from .._protocol import pb
from .._shares import ShareAccess
from .._values import from_timestamp, integer


@dataclass(frozen=True)
class ShareCheck:
    """What a caller's shares allow for a source."""

    #: The highest access of the shares that cover it; "none" for a revoked user or client.
    access: ShareAccess
    #: Add these to an append that relies on the answer. They fail once any share of the caller has changed.
    conditions: Sequence[ExpectedVersion]


class Origin(NamedTuple):
    """The log of a result."""

    log: str
    identity: UUID | None


class _WithOrigin:
    """Keeps the origin out of a result's fields and pickles, whose shape is released."""

    __slots__ = ("_origin",)
    _origin: Origin

    def __getstate__(self) -> tuple[dict[str, object] | None, dict[str, object]]:
        return getattr(self, "__dict__", None), {one.name: getattr(self, one.name) for one in fields(Appended)}


@dataclass(slots=True)
class Appended(_WithOrigin):
    """The result of a committed append. The positions are 0 if it had no event."""

    first_position: int
    last_position: int
    #: The new version of each source that it appended to.
    versions: Mapping[str, int]
    recorded: datetime
    #: Whether this is the result of an earlier attempt with the same id.
    replayed: bool
    #: Whether this is a reaction to an event that already had one, so that nothing was appended.
    done_before: bool
    #: With `done_before`: the event had no reaction, but was erased.
    cause_erased: bool = False


def to_entries(events: Entries) -> list[Entry]:
    if isinstance(events, Entry):
        return [events]
    if declaration(type(events)):
        raise invalid("append.events", "needs a source: use NewEvent.of(source, value)")
    if not isinstance(events, Iterable) or isinstance(events, Mapping | str | bytes):
        raise invalid(
            "append.events", f"must be a NewEvent, a Timer, a Share or a list of them, but is {type(events).__name__}"
        )
    return collection("append.events", events, "NewEvent, Timer or Share")


def to_append(events: Sequence[Entry], conditions: Sequence[Condition], append_id: AppendId | None) -> pb.Append:
    # Filled in place, because a constructor copies the messages that it is given.
    append = pb.Append()
    for index, event in enumerate(events):
        write_entry(f"append.events[{index}]", event, append.events.add())
    for condition in conditions:
        write_condition(condition, append.conditions.add())
    if append_id is not None:
        append.append_id.CopyFrom(to_append_id(append_id))
    return append


def to_append_id(append_id: AppendId) -> pb.AppendId:
    if not isinstance(append_id, AppendId) or not isinstance(append_id.id, UUID):
        raise invalid("append_id", "must be an AppendId of a UUID, as from new_append_id()")
    return pb.AppendId(
        id=append_id.id.bytes, known_position=integer("append_id.known_position", append_id.known_position)
    )


def origin_of(result: Appended | None) -> Origin | None:
    """None for a copy of a result."""
    return getattr(result, "_origin", None)


def from_appended(appended: pb.Appended, log: str, identity: UUID | None) -> Appended:
    result = Appended(
        appended.first_position,
        appended.last_position,
        {one.source: one.version for one in appended.versions[:]},
        from_timestamp(appended.recorded),
        appended.replayed,
        appended.done_before,
        appended.cause_erased,
    )
    result._origin = Origin(log, identity)  # type: ignore[misc]  # mypy misses the inherited slot
    return result
