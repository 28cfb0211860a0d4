"""Events and timers."""

import builtins
import json
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import KW_ONLY, dataclass
from datetime import datetime, timedelta
from decimal import Decimal
from typing import Any, TypeAlias, TypeVar, overload

from ._collections import collection, tags_or_prefixes
from ._errors import EventsGoneError, invalid
from ._event_types import GENERATION, declaration, require_declared
from ._json.decode import convert
from ._json.encode import Payload, to_bytes
from ._protocol import pb
from ._shares import Share, to_share
from ._values import from_timestamp, non_empty, text, to_duration, to_timestamp

ERASED = "_varve/Erased"
NOTICE = "_varve/ErasureNotice"
MISSING = "_varve/Missing"
#: The prefixes of the log's own records and of projections' leases.
SYSTEM_PREFIXES = ("_varve/", "$projection/")

T = TypeVar("T")


@dataclass(slots=True)
class NewEvent:
    """An event to append. Names have at most 512 bytes; an empty one is not set."""

    #: What the event is about: its stream or aggregate.
    source: str
    #: What happened, such as `OrderPlaced`.
    type: str
    #: The payload; at most 1 MiB.
    data: Payload = b""
    _: KW_ONLY
    #: At most 32 labels for filters, such as `order:42`.
    tags: Collection[str] = ()
    #: At most 16 KiB; by convention a JSON object.
    metadata: Payload = b""
    #: A label for filters: the kind of source, such as `order`.
    source_type: str = ""
    #: A label for filters: the kind of stream within the source, such as `Transactions`.
    stream_type: str = ""
    #: A label for filters: which stream of that kind, such as `2026-11`.
    stream_id: str = ""
    #: The entity within the source that this event overwrites.
    key: str = ""
    #: Whether the event removes its key.
    tombstone: bool = False
    #: The payload's media type; empty means JSON.
    content_type: str = ""
    #: When it happened, by the caller's clock. Does not affect ordering.
    occurred: datetime | None = None
    #: The application's own id of the event. It does not deduplicate appends: an `AppendId` does.
    id: str = ""

    def __post_init__(self) -> None:
        if self.tags:
            _copy_one_shot_tags("event", self)

    @staticmethod
    def of(
        source: str,
        value: object,
        *,
        tags: Collection[str] = (),
        metadata: Mapping[str, Any] | None = None,
        **fields: Any,
    ) -> "NewEvent":
        """Returns the event of a `source` for a `value` whose class has `@event_type`.

        `tags` are added to the declared ones, `metadata` is written as JSON, and `fields` are the other keywords of
        `NewEvent`. Raises `InvalidArgumentError` if the value would not be read back as it is.
        """
        declared = require_declared("value", type(value))
        data, own = declared.encode(value)
        if metadata is not None and (not isinstance(metadata, Mapping) or GENERATION in metadata):
            raise invalid("metadata", f"must be a mapping without {GENERATION}")
        # Generation 1 is omitted, so that most events need no metadata.
        members = ({GENERATION: declared.generation} if declared.generation > 1 else {}) | dict(metadata or {})
        return NewEvent(
            non_empty("source", source),
            declared.name,
            data,
            tags=tuple(dict.fromkeys([*own, *tags_or_prefixes("tags", tags)])),
            metadata=to_bytes("metadata", members) if members else b"",
            **fields,
        )


@dataclass(frozen=True)
class Timer:
    """Sets or cancels a timer, atomically with the append that it is part of. Needs format level 6.

    A timer is identified by its log, `source` and `name`, and fires once, by appending its `event`.
    """

    source: str
    name: str
    #: A time, or a delay from the append's recorded time; None for a cancellation.
    due: datetime | timedelta | None
    event: NewEvent | None

    @staticmethod
    def after(delay: timedelta, name: str, event: NewEvent) -> "Timer":
        """Sets or replaces the timer `name`, which appends `event` a `delay` of up to 100 years after the append."""
        return Timer(event.source, name, delay, event)

    @staticmethod
    def at(time: datetime, name: str, event: NewEvent) -> "Timer":
        """Sets or replaces the timer `name`, which appends `event` at a `time`; a past one fires at once."""
        return Timer(event.source, name, time, event)

    @staticmethod
    def cancel(source: str, name: str) -> "Timer":
        """Cancels the timer `name` of a `source`, if it is pending."""
        return Timer(source, name, None, None)


@dataclass(frozen=True)
class PendingTimer:
    """A timer that has not fired yet. Its event's payload and metadata are bytes."""

    name: str
    due: datetime
    event: NewEvent


Entry: TypeAlias = NewEvent | Timer | Share
#: What an append takes.
Entries: TypeAlias = Entry | Iterable[Entry]


@dataclass(frozen=True)
class ErasureNotice:
    """Follows an erasure in each source that it touched. Delete your copies of the versions that it `covers`."""

    source: str
    #: The notice's own position.
    position: int
    #: The erased events' versions, ascending. It lacks those that had expired.
    versions: Sequence[int]
    #: The positions of the same events.
    positions: Sequence[int]
    #: All events of the source up to and including this version are covered too; 0 = none.
    up_to_version: int
    reason: str
    by: str

    def covers(self, version: int) -> bool:
        """Returns whether the source's event with this `version` is erased."""
        return version <= self.up_to_version or version in self.versions


@dataclass(frozen=True)
class FieldErasureNotice:
    """Follows a field erasure in each source that it touched. Replace your copies with the events as they are now."""

    source: str
    #: The notice's own position.
    position: int
    #: The changed events' versions, ascending.
    versions: Sequence[int]
    #: The positions of the same events.
    positions: Sequence[int]
    reason: str
    by: str


# Not frozen, which would triple the cost of reading an event.
@dataclass(slots=True)
class Event:
    """A recorded event: the fields of `NewEvent`, and those that the log assigns."""

    #: Its place in the log, from 1.
    position: int
    source: str
    #: Its place in its source, from 1.
    version: int
    type: str
    data: bytes
    tags: tuple[str, ...]
    metadata: bytes
    #: When the log recorded it, in UTC.
    recorded: datetime
    occurred: datetime | None
    source_type: str
    stream_type: str
    stream_id: str
    key: str
    tombstone: bool
    content_type: str
    id: str
    #: The device that wrote it; empty if a service did.
    client_id: str

    def json(self, *, exact: bool = False) -> Any:
        """Parses the payload; None if there is none.

        Raises `ValueError` if it is not JSON, and `EventsGoneError` if it is erased.
        A fraction is rounded to a float, unless `exact` asks for a `Decimal`. Integers are always exact.
        """
        if self.type == ERASED:
            raise EventsGoneError(f"the event at position {self.position} is erased")
        return json.loads(self.data or b"null", parse_float=Decimal if exact else None)

    @overload
    def decode(self, into: builtins.type[T]) -> T: ...

    @overload
    def decode(self, into: object) -> Any: ...

    def decode(self, into: object) -> Any:
        """Converts the payload `into` a dataclass, a pydantic model, or a type such as `list[Decimal]`.

        An empty payload counts as `{}`. Raises as `json` does, `ValueError` if the payload does not fit the type, and
        `TypeError` if the type is not supported. For a class with `@event_type`, it also upcasts, and raises
        `FailedPreconditionError` if the event cannot be read as that type.
        """
        if (declared := declaration(into)) and not self.is_erased:
            return declared.decode(self)
        return convert(self.json(exact=True) if self.data or self.is_erased else {}, into, "data")

    @property
    def is_erased(self) -> bool:
        """Whether this is the stub of an erased event, which keeps only its place, source and recorded time."""
        return self.type == ERASED

    @property
    def is_missing(self) -> bool:
        """Whether this is a gap marker, which stands for expired events."""
        return self.type == MISSING

    @property
    def erasure_notice(self) -> ErasureNotice | None:
        """The notice, if this event announces erased events."""
        if self.type != NOTICE or "redacted" in (data := self.json()):
            return None
        covered = data["versions"], data["positions"], data.get("upToVersion", 0)
        return ErasureNotice(self.source, self.position, *covered, data["reason"], data["by"])

    @property
    def field_erasure_notice(self) -> FieldErasureNotice | None:
        """The notice, if this event announces erased fields. Its events remain."""
        if self.type != NOTICE or "redacted" not in (data := self.json()):
            return None
        versions, positions = ([one[name] for one in data["redacted"]] for name in ("version", "position"))
        return FieldErasureNotice(self.source, self.position, versions, positions, data["reason"], data["by"])


def _copy_one_shot_tags(field: str, event: NewEvent) -> None:
    """An iterator would leave the event without tags when it is copied or appended again."""
    if isinstance(event.tags, Iterator):
        event.tags = tuple(collection(f"{field}.tags", event.tags, "str"))


def tags_of(field: str, event: NewEvent) -> list[str]:
    if not event.tags:
        return []
    if type(event.tags) is list or type(event.tags) is tuple:  # Skips the slow checks for abstract classes.
        return [text(f"{field}.tags", tag) for tag in event.tags]
    _copy_one_shot_tags(field, event)  # They may have been assigned after construction.
    return tags_or_prefixes(f"{field}.tags", event.tags)


def write_entry(field: str, entry: object, message: pb.NewEvent) -> None:
    if isinstance(entry, NewEvent):
        _write_event(field, entry, message)
    elif isinstance(entry, Timer):
        _write_timer(field, entry, message)
    elif isinstance(entry, Share):
        message.share.CopyFrom(to_share(field, entry))
    elif declaration(type(entry)):
        raise invalid(field, "needs a source: use NewEvent.of(source, value)")
    else:
        raise invalid(field, f"must be a NewEvent, a Timer or a Share, but is {type(entry).__name__}")


def _write_event(field: str, event: NewEvent, message: pb.NewEvent) -> None:
    message.source = text(f"{field}.source", event.source)
    message.type = text(f"{field}.type", event.type)
    if declaration(type(event.data)):
        raise invalid(f"{field}.data", "would lack its declared tags and generation: use NewEvent.of(source, value)")
    message.data = to_bytes(f"{field}.data", event.data)
    if event.source_type != "":
        message.source_type = text(f"{field}.source_type", event.source_type)
    if event.stream_type != "":
        message.stream_type = text(f"{field}.stream_type", event.stream_type)
    if event.stream_id != "":
        message.stream_id = text(f"{field}.stream_id", event.stream_id)
    if event.key != "":
        message.key = text(f"{field}.key", event.key)
    if event.content_type != "":
        message.content_type = text(f"{field}.content_type", event.content_type)
    if event.id != "":
        message.id = text(f"{field}.id", event.id)
    if event.tags:
        message.tags.extend(tags_of(field, event))
    if event.metadata != b"":
        message.metadata = to_bytes(f"{field}.metadata", event.metadata)
    if event.tombstone:
        message.tombstone = True
    if event.occurred is not None:
        message.occurred.CopyFrom(to_timestamp(f"{field}.occurred", event.occurred))


def _write_timer(field: str, timer: Timer, message: pb.NewEvent) -> None:
    message.timer.source = text(f"{field}.source", timer.source)
    message.timer.name = text(f"{field}.name", timer.name)
    if timer.event is None:
        message.timer.cancel = True
        return
    if isinstance(timer.due, datetime):
        message.timer.at.CopyFrom(to_timestamp(f"{field}.due", timer.due))
    else:
        message.timer.delay.CopyFrom(to_duration(f"{field}.due", timer.due))
    if not isinstance(timer.event, NewEvent):
        raise invalid(f"{field}.event", f"must be a NewEvent, but is {type(timer.event).__name__}")
    _write_event(field, timer.event, message)
    # The protocol has the source only in the timer.
    message.source = ""


def from_recorded(event: pb.RecordedEvent) -> Event:
    return Event(
        event.position,
        event.source,
        event.version,
        event.type,
        event.data,
        tuple(event.tags[:]),  # Slicing is several times faster than iterating.
        event.metadata,
        from_timestamp(event.recorded),
        from_timestamp(event.occurred) if event.HasField("occurred") else None,
        event.source_type,
        event.stream_type,
        event.stream_id,
        event.key,
        event.tombstone,
        event.content_type,
        event.id,
        event.client_id,
    )


def from_new_event(event: pb.NewEvent) -> NewEvent:
    return NewEvent(
        event.timer.source or event.source,
        event.type,
        event.data,
        tags=tuple(event.tags),
        metadata=event.metadata,
        tombstone=event.tombstone,
        occurred=from_timestamp(event.occurred) if event.HasField("occurred") else None,
        source_type=event.source_type,
        stream_type=event.stream_type,
        stream_id=event.stream_id,
        key=event.key,
        content_type=event.content_type,
        id=event.id,
    )
