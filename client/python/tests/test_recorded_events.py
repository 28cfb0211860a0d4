"""Folds that take the recorded event, with or without a declared class. Needs no cluster."""

import pytest
from bank import Deposited
from simulated_log import SimulatedLog, simulate

from varve_client import Aggregate, Event, Filter, NewEvent


def typed(seen, event: Deposited, recorded):
    return [*seen, (recorded.source, recorded.key, recorded.version, recorded.position, recorded.recorded.year)]


def untyped(seen, event: Event):
    return typed(seen, None, event)


@pytest.mark.parametrize("evolve", [typed, untyped])
@pytest.mark.parametrize("what", ["a", Filter(types=["Deposited"])])
def test_fold_sees_what_the_log_has_recorded_also_for_the_clients_own_events(evolve, what):
    aggregate, client, seen = Aggregate(list, evolve), (log := SimulatedLog()).client(), []

    async def command(decision):
        seen.append(await decision.load(aggregate, what))
        await decision.run(lambda _: NewEvent.of("a", Deposited(1), key=f"k{len(seen[-1])}"))
        [*_, (source, key, version, position, year)] = await decision.load(aggregate, what)
        assert (source, key, position) == ("a", f"k{len(seen[-1])}", 0) and year > 2000
        assert version == (len(seen[-1]) + 1 if what == "a" else 0)

    async def main():
        for _ in range(3):
            await client.decide(command)

    log.add(NewEvent("other", "Viewed"))
    simulate(main())
    assert seen[2] == [("a", "k0", 1, 2, 1970), ("a", "k1", 2, 3, 1970)]
    assert log.calls["append"] == 3


def test_fold_of_undeclared_events_gets_every_type_that_it_does_not_ignore():
    def types(seen, event: Event):
        return [*seen, event.type]

    client = (log := SimulatedLog()).client()
    log.add(*(NewEvent("a", type, b"\xff", tags=["t:1"]) for type in "ABC"))

    async def main():
        return [await client.load(Aggregate(list, types, ignore=["B"]), one) for one in ("a", Filter(tags=["t:1"]))]

    assert simulate(main()) == [["A", "C"]] * 2


def test_third_parameter_with_a_default_keeps_it():
    def weighted(total, event: Deposited, weight=10):
        return total + weight * event.amount

    client = (log := SimulatedLog()).client()
    log.add(NewEvent.of("a", Deposited(2)))
    assert simulate(client.load(Aggregate(int, weighted), "a")) == 20
