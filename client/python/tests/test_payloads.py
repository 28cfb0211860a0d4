"""Typed payloads are written as Java reads them, and decoded without silent loss."""

from dataclasses import dataclass, field, make_dataclass
from datetime import date, datetime, time, timezone
from decimal import Decimal
from enum import Enum
from typing import Annotated, Any, Final, Literal, NamedTuple, NewType
from uuid import UUID, uuid4

import pydantic
import pytest

from varve_client import EventsGoneError, InvalidArgumentError, NewEvent

AMOUNT = Decimal("1.234567890123456789010")
NOON = datetime(2024, 3, 1, 12, tzinfo=timezone.utc)


class Method(Enum):
    CARD = "CARD"


@dataclass
class Line:
    unit_price: Decimal | None
    count: int = 1


class Rate(Enum):
    LOW = 0.1


class Paid(pydantic.BaseModel):
    net_amount: Decimal = pydantic.Field(alias="netAmount")
    at: datetime


@pytest.mark.parametrize(
    ("value", "kind", "written"),
    [
        (Line(AMOUNT), Line, '{"unit_price":1.234567890123456789010,"count":1}'),
        (Paid(netAmount=AMOUNT, at=NOON), Paid, '{"netAmount":1.234567890123456789010,"at":"2024-03-01T12:00:00Z"}'),
        ({UUID(int=1): Method.CARD}, dict[UUID, Method], '{"00000000-0000-0000-0000-000000000001":"CARD"}'),
        ({7: [Line(None)]}, dict[int, list[Line]], '{"7":[{"unit_price":null,"count":1}]}'),
        ((NOON.date(), NOON.time(), 0.1), tuple[date, time, float], '["2024-03-01","12:00:00",0.1]'),
        ([NOON.replace(tzinfo=None)], list[datetime], '["2024-03-01T12:00:00"]'),
        ([{"é", "b", "a"}], list[set[NewType("Name", str)]], '[["a","b","é"]]'),
        ({Rate.LOW: {True: Method.CARD}}, dict[Rate, dict[bool, Literal[Method.CARD]]], '{"0.1":{"true":"CARD"}}'),
        ([NOON.date(), NOON], list[date | datetime], '["2024-03-01","2024-03-01T12:00:00Z"]'),
        ([], Annotated[list[int] | list[str], "note"], "[]"),
        (["all", 2**63], list[Literal["all"] | int], '["all",9223372036854775808]'),
    ],
)
def test_round_trip(stored, value, kind, written):
    event = stored(value)

    assert (event.data.decode(), event.decode(kind)) == (written, value)


@pytest.mark.parametrize("data", [[Decimal("NaN")], [AMOUNT, float("inf")], [iter([1])], {(1, 2): 3}, Line, [Line]])
def test_value_without_a_json_form_is_rejected(stored, data):
    with pytest.raises(InvalidArgumentError, match=r"events\[0\].data"):
        stored(data)


def test_fractions_are_floats_unless_exact(stored):
    event = stored([AMOUNT])

    assert (event.json(), event.json(exact=True)) == ([float(AMOUNT)], [AMOUNT])


@pytest.mark.parametrize(
    ("data", "expected"),
    [
        ("", Line(None)),
        ('{"id":1}', make_dataclass("Noted", [("id", Final[int]), ("note", Any)])(1, None)),
        ('{"unit_price":"1.10","added":1}', Line(Decimal("1.10"))),
        ('"2024-03-01T12:00:00.123456789Z"', NOON.replace(microsecond=123456)),
        ('"2024-03-01T13:00:00.5+01:00[Europe/Zurich]"', NOON.replace(microsecond=500000)),
    ],
)
def test_decodes_what_other_clients_write(stored, data, expected):
    assert stored(data).decode(type(expected)) == expected


@pytest.mark.parametrize(
    ("data", "kind", "message"),
    [
        ([{"count": 1.5}], list[Line], "data[0].count: must be int, but is Decimal"),
        ({"count": True}, Line, "data.count: must be int, but is bool"),
        ({"unitPrice": 1}, Line, "data.unit_price: is spelled unitPrice in the payload"),
        ({"unit_price": "secret"}, Line, "data.unit_price: is not a valid Decimal"),
        (["NaN"], list[Decimal], "data[0]: is not a valid Decimal"),
        ("1e999", float, "data: is not a valid float"),
        ("true", Literal[1], "data: must be one of (1,)"),
        ({}, NewEvent, "data.source: is missing"),
        ('"ab"', list[str], "data: must be list, but is str"),
        ([NOON], list[date], "data[0]: is not a valid date"),
        ([1, 2], tuple[int], "data: must have 1 items, but has 2"),
        ({}, Line | dict[str, int], "data: must fit exactly one type of its union, but fits 2"),
    ],
)
def test_mismatch_names_the_field(stored, data, kind, message):
    with pytest.raises(ValueError) as raised:
        stored(data).decode(kind)

    assert str(raised.value) == message


def test_erased_event_is_not_decoded_as_an_empty_one(client, stored):
    client.erase(positions=[stored(Line(AMOUNT)).position], reason="asked")

    with pytest.raises(EventsGoneError):
        next(client.read(limit=1)).decode(Line)


def test_unsupported_type_is_named(stored):
    class Point(NamedTuple):
        x: int

    with pytest.raises(TypeError, match=r"data\[0\]: cannot decode into .*Point"):
        stored([Point(1)]).decode(list[Point])


def test_field_without_init_gets_its_stored_value(stored):
    @dataclass(frozen=True)
    class Opened:
        id: UUID = field(init=False, default_factory=uuid4)

    assert stored(opened := Opened()).decode(Opened) == opened
