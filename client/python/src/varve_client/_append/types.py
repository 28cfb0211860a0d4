"""Conditions and results of appends."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Any, TypeAlias
from uuid import UUID

from .._errors import ConflictError, invalid
from .._events import Entries, Entry, to_new_event
from .._filters import Filter, to_filter
from .._protocol import Message, pb
from .._shares import ShareAccess
from .._values import collection, from_timestamp, integer, text

_MUST_EXIST = 1


@dataclass(frozen=True)
class ExpectedVersion:
    """Holds if the source has exactly this version; 0 means that it has no event."""

    source: str
    version: int


@dataclass(frozen=True)
class SourceExists:
    """Holds if the source has any event."""

    source: str


@dataclass(frozen=True)
class Scope:
    """A concurrency scope: holds if no matching event has committed after this position."""

    filter: Filter
    after: int


Condition: TypeAlias = ExpectedVersion | SourceExists | Scope


@dataclass(frozen=True)
class ShareCheck:
    """What a caller's shares allow for a source."""

    #: The highest access of the shares that cover it; "none" for a revoked user or client.
    access: ShareAccess
    #: Add these to an append that relies on the answer. They fail once any share of the caller has changed.
    conditions: Sequence[ExpectedVersion]


@dataclass(frozen=True)
class AppendId:
    """Identifies an append across its retries. Store both fields, and pass them unchanged with every attempt."""

    id: UUID
    #: A head that was known before the first attempt.
    known_position: int


@dataclass(slots=True)
class Appended:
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


@dataclass(frozen=True)
class FailedCondition:
    """A condition that did not hold."""

    condition: Condition
    #: For a condition on a source, its version.
    found_version: int
    #: The position of the newest conflicting event; 0 if there is none.
    position: int


def to_entries(events: Entries) -> list[Entry]:
    if isinstance(events, Entry):
        return [events]
    if not isinstance(events, Iterable) or isinstance(events, Mapping | str | bytes):
        raise invalid(
            "append.events", f"must be a NewEvent, a Timer, a Share or a list of them, but is {type(events).__name__}"
        )
    return collection("append.events", events, "NewEvent, Timer or Share")


def to_append(events: Sequence[Entry], conditions: Sequence[Condition], append_id: AppendId | None) -> Message:
    return pb.Append(
        events=[to_new_event(f"append.events[{index}]", event) for index, event in enumerate(events)],
        conditions=[to_condition(condition) for condition in conditions],
        append_id=None if append_id is None else to_append_id(append_id),
    )


def to_append_id(append_id: AppendId) -> dict[str, Any]:
    if not isinstance(append_id, AppendId) or not isinstance(append_id.id, UUID):
        raise invalid("append_id", "must be an AppendId of a UUID, as from new_append_id()")
    return {"id": append_id.id.bytes, "known_position": integer("append_id.known_position", append_id.known_position)}


def to_condition(condition: Condition) -> dict[str, Any]:
    match condition:
        case ExpectedVersion(source, version):
            return {"expected_version": {"source": text("source", source), "exactly": integer("version", version)}}
        case SourceExists(source):
            return {"expected_version": {"source": text("source", source), "existence": _MUST_EXIST}}
        case Scope(filter, after):
            return {"concurrency_scope": {"filter": to_filter(filter), "after": integer("after", after)}}
    raise invalid("conditions", f"must be ExpectedVersion, SourceExists or Scope, but has {type(condition).__name__}")


def from_appended(appended: Message) -> Appended:
    return Appended(
        appended.first_position,
        appended.last_position,
        {one.source: one.version for one in appended.versions[:]},
        from_timestamp(appended.recorded),
        appended.replayed,
        appended.done_before,
        appended.cause_erased,
    )


def conflict(failed: Sequence[FailedCondition]) -> ConflictError:
    error = ConflictError("; ".join(map(_describe, failed)))
    error.failed = failed
    return error


def _describe(failed: FailedCondition) -> str:
    match failed.condition:
        case ExpectedVersion(source, version):
            return f"{source} is at version {failed.found_version}, not {version}"
        case SourceExists(source):
            return f"{source} has no event"
        case Scope(_, after):
            return f"the event at position {failed.position} matches the scope after position {after}"
