"""Declarations that no longer fit the stored events are warned of, once. Needs no cluster."""

from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Annotated

import pytest
from pydantic import BaseModel, Field
from simulated_log import SimulatedLog, simulate

from varve_client import Aggregate, EventTag, Filter, NewEvent, event_type
from varve_client._model.pending_events import as_recorded
from varve_client._model.typed_handlers import TypedHandlers

EMAIL = EventTag[str]("email")
Email = Annotated[str | None, EMAIL]


def next_generation(previous, generation, kind, **options):
    @event_type("Joined", generation=generation, **options)
    @dataclass
    class Joined:
        email: kind

        @classmethod
        def upcast(cls, old: previous):
            return cls(old.email or "unknown")

    return Joined


@event_type("Joined", formerly=["Registered"])
@dataclass
class Joined:
    email: Email


@pytest.mark.parametrize(
    ("generations", "warnings"),
    [
        ([(Email, [])], 0),
        ([(str, [])], 1),
        ([(str, ["email"])], 0),
        ([(str, []), (str, [])], 1),
        ([(str, ["email"]), (str, [])], 0),
        ([(str, []), (Email, [])], 0),
    ],
)
def test_generation_that_omits_an_earlier_tag_is_warned_of_unless_it_says_so(generations, warnings, caplog):
    kind = Joined
    for number, (field, dropped) in enumerate(generations, 2):
        kind = next_generation(kind, number, field, drops_tags=dropped)
    for _ in range(2):
        NewEvent.of("a", kind("ada"))
    assert ["lacks the tag 'email'" in message for message in caplog.messages] == [True] * warnings


@pytest.mark.parametrize(
    ("oldest", "selected", "warnings"),
    [
        (NewEvent("a", "Joined", {"email": "ada"}), EMAIL.filter("bob"), 1),
        (NewEvent("a", "Registered", {"email": "ada"}), Filter(types=["Joined"], tags=["email:bob"]), 1),
        (NewEvent("a", "Joined", {"email": "ada"}), Filter(types=["Joined"]), 0),
        (NewEvent.of("a", Joined("ada")), EMAIL.filter("bob"), 0),
        (NewEvent.of("a", Joined(None)), EMAIL.filter("bob"), 0),
        (NewEvent("a", "Joined", "unreadable"), EMAIL.filter("bob"), 0),
    ],
)
def test_load_by_a_tag_that_the_oldest_event_should_have_but_lacks_is_warned_of(oldest, selected, warnings, caplog):
    newest = next_generation(Joined, 2, Email)

    def count(total, event: newest):
        return total + 1

    async def main():
        for _ in range(2):
            assert await client.load(Aggregate(int, count), selected)
        await client.close()

    client = (log := SimulatedLog()).client()
    log.add(oldest, NewEvent.of("b", Joined("bob")))
    simulate(main())
    assert ["with a field index" in message for message in caplog.messages] == [True] * warnings
    assert log.calls["read"] <= 3


@pytest.mark.parametrize(
    ("data", "days_old", "dropped"),
    [
        ({"discount": 3}, 0, "data.discount"),
        ({"theLines": [{"sku": "a", "discount": 3}]}, 0, "data.lines[0].discount"),
        ({"discount": 3}, 1, None),
        ({"remark": "a validator reads this"}, 0, None),
        ({"discount": None, "theLines": [{"sku": "a"}], "notes": {"any": 1}}, 0, None),
    ],
)
def test_handler_that_drops_a_property_of_an_event_newer_than_its_process_warns(data, days_old, dropped, caplog):
    @dataclass
    class Line:
        sku: str

    @event_type("Billed")
    class Billed(BaseModel):
        lines: list[Line] = Field([], alias="theLines")
        notes: dict = {}

        def __init__(self, **data):
            super().__init__(**({"notes": {"remark": data["remark"]}} if "remark" in data else {}) | data)

    def handler(event: Billed, recorded, context): ...

    event = as_recorded("event", NewEvent("a", "Billed", data))
    for _ in range(2):
        handlers = TypedHandlers([handler], "all", None, (), "context")
        assert handlers.call_for(replace(event, recorded=event.recorded - timedelta(days_old)))
    assert [f"has {dropped}, which Billed lacks" in message for message in caplog.messages] == [True] * bool(dropped)
