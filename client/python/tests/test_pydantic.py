"""Models keep their own JSON form, and lose no value silently. CI runs this with pydantic 1 and 2."""

from collections.abc import Iterable
from dataclasses import dataclass, field
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any, Literal
from uuid import UUID, uuid4

import pydantic
import pytest
from pydantic import BaseModel, Field

from varve_client import InvalidArgumentError


def model(kind, default=...):
    return pydantic.create_model("Model", the_value=(kind, default))


@pytest.mark.parametrize(
    ("kind", "value"), [(pydantic.SecretStr, "a"), (Any, float("nan")), (Iterable[int], iter([1]))]
)
def test_value_that_would_be_lost_is_rejected(stored, kind, value):
    with pytest.raises(InvalidArgumentError):
        stored(model(kind)(the_value=value))


def test_nested_decimals_are_exact_and_sets_are_sorted(stored):
    value = model(dict[int, list[set[Decimal]]])(the_value={1: [{"3.10", "1.10", "4.10", "2.10"}]})

    assert stored(value).data == b'{"the_value":{"1":[[1.10,2.10,3.10,4.10]]}}'


def test_other_spelling_is_rejected(stored):
    with pytest.raises(ValueError, match=r"data.the_value\[0\].the_value: .* theValue"):
        stored({"the_value": [{"theValue": 7}]}).decode(model(list[model(int, 0)]))


if pydantic.VERSION.startswith("1."):

    def test_root_model_uses_its_encoders(stored):
        class Years(BaseModel, json_encoders={date: lambda day: day.year}):
            __root__: list[date]

        assert stored(Years(__root__=[date(2024, 3, 1)])).data == b"[2024]"

else:

    @pytest.mark.parametrize(
        ("kind", "value"),
        [
            (pydantic.HttpUrl, "https://a.example/"),
            (timedelta, 5),
            (pydantic.Base64Bytes, b"YQ=="),
            (pydantic.JsonValue, {"a": [0.1]}),
            (Literal[0.1], 0.1),
            (pydantic.RootModel[list[int]], [1]),
        ],
    )
    def test_round_trip_in_pydantics_form(stored, kind, value):
        written = model(kind)(the_value=value)
        event = stored(written)

        assert (event.data.decode(), event.decode(type(written))) == (written.model_dump_json(), written)

    def test_json_serializers_apply(stored):
        class Paid(BaseModel):
            card: str
            amount: Decimal

            @pydantic.field_serializer("card", "amount", when_used="json")
            def mask(self, value):
                return "*"

        assert stored(Paid(card="4111", amount=1)).json() == {"card": "*", "amount": "*"}

    def test_pydantic_dataclass_uses_its_aliases(stored):
        @pydantic.dataclasses.dataclass(config={"alias_generator": str.upper})
        class Placed:
            id: int = 0

        event = stored(Placed(ID=7))

        assert (event.json(), event.decode(Placed).id) == ({"ID": 7}, 7)
        with pytest.raises(ValueError, match="ignores the payload's id"):
            stored({"id": 7}).decode(Placed)

    @pytest.mark.parametrize("default", [0, None, ...])
    def test_alias_that_is_only_written_is_rejected(stored, default):
        kind = model(int | None, Field(default, serialization_alias="v"))

        with pytest.raises(ValueError, match="ignores the payload's v"):
            stored(kind(the_value=7)).decode(kind)

    def test_nested_field_without_init_is_rejected(stored):
        @dataclass
        class Opened:
            id: UUID = field(init=False, default_factory=uuid4)

        with pytest.raises(ValueError, match="ignores the payload's id"):
            stored({"the_value": Opened()}).decode(model(Opened))

    def test_validator_may_accept_another_spelling(stored):
        class Placed(BaseModel):
            id: int = 0

            @pydantic.model_validator(mode="before")
            @classmethod
            def upcast(cls, members):
                return {"id": members["ID"]}

        assert stored({"ID": "7"}).decode(Placed).id == 7

    def test_decodes_javas_zone_ids_and_omitted_nulls(stored):
        class Noted(BaseModel):
            at: datetime
            note: str | None

        event = stored({"at": "2024-03-01T01:00:00+01:00[Europe/Oslo]"})

        assert event.decode(Noted) == Noted(at=datetime(2024, 3, 1, tzinfo=timezone.utc), note=None)
        with pytest.raises(pydantic.ValidationError, match="Field required"):
            event.decode(model(int))

    def test_validator_that_changes_its_input_takes_effect_once(stored):
        class Paid(BaseModel):
            cents: int
            note: str | None

            @pydantic.model_validator(mode="before")
            @classmethod
            def upcast(cls, members):
                members["cents"] *= 100
                return members

        assert stored({"cents": 7}).decode(Paid).cents == 700
