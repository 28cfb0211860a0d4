"""Loads with a cache, in a model of logs that change in every way, against a fold of their events. Needs no cluster."""

import asyncio
import random
from dataclasses import dataclass, replace
from types import SimpleNamespace
from typing import Annotated

import pytest

from varve_client import Aggregate, EventTag, FailedPreconditionError, NewEvent, Rejection, event_type
from varve_client._events import ERASED, MISSING, NOTICE
from varve_client._model.pending_events import as_recorded
from varve_client._model.states import States
from varve_client._transport.log_state import LogState

PARITY = EventTag[int]("parity")
TYPES = {"erased": ERASED, "expired": MISSING, "notice": NOTICE, None: "Added"}
# Each is something that the cache relies on.
BUGS = ["no erasure notices", "constant counts", "constant identity", "shared states"]


@event_type("Added")
@dataclass
class Added:
    value: int
    parity: Annotated[int, PARITY]


class ModelLog:
    def __init__(self, states, name, bug=None):
        self.states, self.state, self.bug = states, LogState(name), bug
        self.rows, self.restores, self.events_read, self.omits_counts = [], 0, 0, False

    def of(self, source):
        return [row for row in self.rows if row.event.source == source]

    def add(self, source, value, fate=None):
        event = as_recorded("event", NewEvent.of(source, Added(value, value % 2)))
        event.position, event.version = len(self.rows) + 1, len(self.of(source)) + 1
        self.rows.append(SimpleNamespace(event=event, value=value, fate=fate))

    def erase(self, source):
        for row in [row for row in self.of(source) if not row.fate][:1]:
            row.fate = "erased"
            if self.bug != "no erasure notices":
                self.add(source, 0, "notice")

    def expire(self, source):
        for row in [row for row in self.of(source) if row.fate != "expired"][:1]:
            row.fate = "expired"

    def restore(self):
        del self.rows[len(self.rows) // 2 :]
        self.restores += self.bug != "constant identity"
        self.state.forget()

    def visible(self, selected):
        """As in a node, a filter does not match erased events."""
        if isinstance(selected, str):
            return self.of(selected)
        return [row for row in self.rows if selected.matches(row.event) and row.fate in (None, "expired")]

    def read(self, selected, start):
        self.state.learn(bytes([self.restores + 1] * 16), 0)
        place = "version" if isinstance(selected, str) else "position"
        rows = [row for row in self.visible(selected) if getattr(row.event, place) >= start]
        events = [replace(row.event, type=TYPES[row.fate]) for row in rows]
        self.events_read += len(events)
        counts = [sum(row.fate == fate for row in self.rows) for fate in ("erased", "expired")]

        async def pages():
            for index in range(0, len(events) + 1, 2):
                await asyncio.sleep(0)
                yield events[index : index + 2]

        removals = None if self.omits_counts else [] if self.bug == "constant counts" else counts
        return SimpleNamespace(head=len(self.rows), removals=removals, pages=pages)

    async def load(self, aggregate, selected):
        return (await self.states.load(self.state, self.read, aggregate, selected)).state()


def history(bug=None):
    """Its fold changes the state in place, and all loads begin with one object."""
    empty = []

    def evolve(seen, event: Added):
        seen.append(event.value)
        return seen

    return Aggregate(
        lambda: empty,
        evolve,
        on_erased=lambda seen, stub: [*seen, "erased"],
        on_missing=lambda seen, marker: [*seen, "expired"],
        copy=lambda seen: seen if bug == "shared states" and seen else list(seen),
        cache_size=5,
    )


async def play(seed, bug):
    chance, states, aggregate, erased = random.Random(seed), States(), history(bug), set()
    logs = [ModelLog(states, name, bug) for name in "ab"]

    async def check(log, selected):
        rows = [row for row in log.visible(selected) if row.fate != "notice"]
        seen = await log.load(aggregate, selected)
        expected = [row.fate or row.value for row in rows]
        if isinstance(selected, str) and "expired" in expected:
            # A source's cached state keeps the events that expired after it had folded them.
            recent = [one for one in expected if one != "expired"]
            assert seen[len(seen) - len(recent) :] == recent and not erased & set(seen), seed
        else:
            assert seen == expected, seed
        seen.append("the caller's change")

    for step in range(1, 200):
        log, source, action = chance.choice(logs), chance.choice("xyz"), chance.randrange(40)
        if action < 14:
            log.add(source, step)
        elif action < 16:
            log.erase(source)
        elif action == 16:
            log.expire(source)
        elif action == 17:
            log.restore()
        elif action == 18:
            log.omits_counts = not log.omits_counts
        else:
            selected = source if action < 30 else PARITY.filter(chance.randrange(2))
            await asyncio.gather(*(check(log, selected) for _ in range(chance.choice([1, 2]))))
        erased.update(row.value for row in log.rows if row.fate == "erased")


def play_all(bug=None):
    for seed in range(30):
        asyncio.run(play(seed, bug))


def test_load_equals_a_fold_of_the_log_through_erasures_expiry_restores_and_changes_of_its_result():
    play_all()


@pytest.mark.parametrize("bug", BUGS)
def test_model_finds_a_seeded_bug(bug):
    with pytest.raises(AssertionError):
        play_all(bug)


def test_warm_load_reads_only_new_events_while_its_state_is_among_the_most_recently_used():
    log, aggregate, even = ModelLog(States(), "a"), history(), PARITY.filter(0)

    def read(selected):
        log.events_read = 0
        asyncio.run(log.load(aggregate, selected))
        return log.events_read

    for source in "aaabcde":
        log.add(source, 2)
    assert [read("a"), read(even)] == [3, 7]
    log.add("a", 4)
    assert [read("a"), read(even), read("a")] == [1, 1, 0]
    for source in "bcde":
        read(source)
    assert [read("a"), read(even)] == [0, 8]


def test_cached_state_outlasts_an_event_that_the_fold_does_not_know():
    def evolve(total, event: Added):
        return total + 10 // event.value

    log, aggregate = ModelLog(States(), "a"), Aggregate(int, evolve)
    for value in (1, 2):
        log.add("a", value)
    asyncio.run(log.load(aggregate, "a"))
    log.expire("a")
    log.add("a", 0)
    for events_read in (3, 4):
        with pytest.raises(ZeroDivisionError):
            asyncio.run(log.load(aggregate, "a"))
        assert log.events_read == events_read


def test_cached_state_is_dropped_if_its_erased_event_makes_the_fold_fail():
    def evolve(holder, event: Added):
        if holder and event.value:
            raise Rejection("held")
        return holder or event.value

    log, aggregate = ModelLog(States(), "a"), Aggregate(int, evolve, on_erased=lambda holder, stub: holder)
    log.add("a", 1)
    asyncio.run(log.load(aggregate, "a"))
    for value in (2, 0, 0):
        log.add("a", value)
    with pytest.raises(FailedPreconditionError, match="only a command can"):
        asyncio.run(States().load(log.state, log.read, aggregate, "a"))
    log.erase("a")
    assert asyncio.run(log.load(aggregate, "a")) == 2


def test_constant_that_a_fold_returns_is_not_changed():
    empty = []

    def evolve(values, event: Added):
        values.append(event.value)
        return values if event.value else empty

    log = ModelLog(States(), "a")
    for value in (0, 1):
        log.add("a", value)
    assert (asyncio.run(log.load(Aggregate(lambda: empty, evolve), "a")), empty) == ([1], [])
