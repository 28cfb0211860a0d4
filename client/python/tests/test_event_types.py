"""Declared event types. Needs no cluster."""

from dataclasses import dataclass, replace
from datetime import datetime, timezone
from decimal import Decimal
from enum import IntEnum
from typing import Annotated, Any
from uuid import UUID, uuid4
from zoneinfo import ZoneInfo

import pytest
from bank import VOUCHER, Deposited, Redeemed
from pydantic import BaseModel, Field

from varve_client import (
    Aggregate,
    EventTag,
    FailedPreconditionError,
    InvalidArgumentError,
    NewerEventError,
    NewEvent,
    event_type,
)
from varve_client._event_types import declaration
from varve_client._model.pending_events import as_recorded

PERSON = EventTag[int]("person")


@event_type("Moved")
class MovedV1(BaseModel):
    address: str


@event_type("Moved", generation=2, formerly=["Relocated"])
class Moved(BaseModel):
    address: str
    country: str
    people: list[Annotated[int, PERSON]] = []
    voucher: Annotated[str, VOUCHER] | None = None

    @classmethod
    def upcast(cls, old: MovedV1) -> "Moved":
        return cls(address=old.address, country="?")


def stored(event):
    return as_recorded("event", event)


def test_event_has_its_declared_tags_and_its_generation_from_2_on():
    assert NewEvent.of("a", Redeemed("x"), tags=["own"], id="7") == NewEvent(
        "a", "Redeemed", b'{"code":"x","amount":5}', tags=("voucher:x", "own"), id="7"
    )
    moved = NewEvent.of("a", Moved(address="x", country="no", people=[1, 2], voucher="v"), metadata={"by": "ada"})
    assert (moved.tags, moved.metadata) == (("person:1", "person:2", "voucher:v"), b'{"eventGeneration":2,"by":"ada"}')
    assert NewEvent.of("a", Moved(address="x", country="no")).tags == ()


def test_older_generations_and_former_names_are_read_and_newer_generations_are_not():
    old = NewEvent.of("a", MovedV1(address="x"))
    for event in (old, replace(old, type="Relocated")):
        assert stored(event).decode(Moved) == Moved(address="x", country="?")
    with pytest.raises(NewerEventError, match="has generation 2"):
        stored(NewEvent.of("a", Moved(address="x", country="no"))).decode(MovedV1)


@pytest.mark.parametrize(("client_id", "from_device"), [("", False), ("till", True), ("varve-import", False)])
def test_newer_event_is_a_devices_unless_a_service_or_an_import_wrote_it(client_id, from_device):
    newer = stored(NewEvent.of("a", Moved(address="x", country="no")))
    with pytest.raises(NewerEventError) as raised:
        replace(newer, client_id=client_id).decode(MovedV1)
    assert raised.value.from_device == from_device


@dataclass
class Line:
    sku: str


@dataclass
class DiscountedLine(Line):
    percent: int


@event_type("Ordered")
@dataclass
class Ordered:
    lines: list[Line]
    extra: Any = None
    total: Decimal = Decimal("19.90")
    at: datetime = datetime(2026, 1, 1, tzinfo=timezone.utc)


@event_type("Booked")
class Booked(BaseModel):
    room: "Annotated[Room, PERSON]"
    id: UUID = Field(default_factory=uuid4)


class Room(IntEnum):
    ATTIC = 7


@dataclass
class Guest:
    id: Annotated[int, PERSON]


@event_type("Invited")
@dataclass
class Invited:
    guests: list[Guest]


@event_type("Seated")
@dataclass
class Seated:
    seats: dict[str, Annotated[int, PERSON]]


def test_tag_of_a_later_class_is_found_before_the_first_object_is_made():
    assert [tag.name for _, tag in declaration(Booked).tags] == ["person"]


def test_generated_default_does_not_stand_in_for_a_stored_value():
    getattr(Booked, "model_rebuild", Booked.update_forward_refs)()
    booked = Booked(room=7)
    assert stored(NewEvent.of("a", booked)).decode(Booked).id == booked.id
    with pytest.raises(FailedPreconditionError, match="it lacks id, whose default differs"):
        stored(NewEvent("a", "Booked", {"room": 7})).decode(Booked)


def test_time_in_a_repeated_hour_is_accepted():
    assert NewEvent.of("a", Ordered([], at=datetime(2026, 10, 25, 2, 30, tzinfo=ZoneInfo("Europe/Oslo"))))


def test_values_that_json_preserves_are_accepted():
    ordered = Ordered([Line("x")], {"weight": 0.1, "sizes": (1, 2)})
    assert stored(NewEvent.of("a", ordered)).decode(Ordered).total == Decimal("19.90")


@pytest.mark.parametrize(
    ("make", "message"),
    [
        (lambda: NewEvent.of("a", Deposited(1.5)), "data.amount: must be int"),
        (lambda: NewEvent.of("a", Ordered([DiscountedLine("x", 5)])), "data.lines.0: would change"),
        (lambda: NewEvent.of("a", Ordered([], datetime.now())), "data.extra: would change"),
        (lambda: NewEvent.of("a", Redeemed("")), "tags.voucher"),
        (lambda: NewEvent.of("a", Invited([Guest(1)])), "Guest.id: cannot declare a tag inside an event"),
        (lambda: NewEvent.of("a", Seated({"ada": 1})), "tags.person"),
        (lambda: NewEvent.of("", Deposited(1)), "source"),
        (lambda: NewEvent.of(None, Deposited(1)), "source"),
        (lambda: NewEvent.of("a", Line("x")), "Line must have @event_type"),
        (lambda: stored(NewEvent("a", "Redeemed", Redeemed("x"))), "would lack its declared tags"),
        (lambda: VOUCHER.filter(None), "tags.voucher"),
    ],
)
def test_event_that_would_be_misread_is_refused(make, message):
    with pytest.raises(InvalidArgumentError, match=message):
        make()


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"data": '{"amount":1,"amount":2}'}, "repeats a property"),
        ({"content_type": "text/plain"}, "content type"),
        ({"metadata": {"eventGeneration": "2"}}, "eventGeneration"),
        ({"type": "Other"}, "not a Deposited"),
    ],
)
def test_unreadable_event_is_an_error(fields, message):
    with pytest.raises(FailedPreconditionError, match=message):
        stored(replace(NewEvent.of("a", Deposited(1)), **fields)).decode(Deposited)


def test_error_does_not_quote_the_payload():
    with pytest.raises(FailedPreconditionError, match="data.address") as raised:
        stored(NewEvent("a", "Moved", {"address": ["secret"]})).decode(MovedV1)
    assert "secret" not in str(raised.value) and raised.value.__cause__ is None


def test_contradictory_declarations_are_refused():
    def of_both(state, event: Moved | MovedV1): ...

    def of_deposit(state, event: Deposited): ...

    with pytest.raises(InvalidArgumentError, match="only the newest generation"):
        Aggregate(int, of_both)
    with pytest.raises(InvalidArgumentError, match="also among the events"):
        Aggregate(int, of_deposit, ignore=["PaidIn"])
    with pytest.raises(InvalidArgumentError, match="must annotate its parameter 2"):
        Aggregate(int, lambda state, event: state)
    with pytest.raises(InvalidArgumentError, match="must take the generation before"):
        event_type("Moved", generation=3)(type("Third", (Moved,), {}))
