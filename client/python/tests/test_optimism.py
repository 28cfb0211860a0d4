"""Commands that decide on a state which may be stale."""

import asyncio
from concurrent.futures import ThreadPoolExecutor
from uuid import UUID

import pytest
from bank import BALANCE, Deposited, Frozen, Withdrawn

from varve_client import AsyncClient, Client, ConflictError, EventsGoneError, LogNotFoundError, NewEvent, Rejection
from varve_client._append import appender, pending
from varve_client._read.read import Read
from varve_client._transport.nodes import Nodes

ADA = "account/ada"


@pytest.fixture
def rival(client, settings):
    with Client(**settings) as other, ThreadPoolExecutor() as thread:
        yield lambda amount: thread.submit(other.append, NewEvent.of(ADA, Deposited(amount))).result()


@pytest.fixture
def calls_of(client, monkeypatch):
    """Runs a command, and returns what the client has sent."""
    calls, pages, append = [], Read.pages, appender.Appender.append

    def reading(self):
        consistency = self._rest.consistency
        calls.append(f"local {consistency.at_least}" if consistency.local else "linearizable")
        return pages(self)

    def appending(self, *arguments):
        calls.append("append")
        return append(self, *arguments)

    monkeypatch.setattr(Read, "pages", reading)
    monkeypatch.setattr(appender.Appender, "append", appending)

    def run(command, **options):
        calls.clear()
        client.decide(command, **options)
        return calls

    return run


def withdraw(amount):
    def command(decision):
        if decision.load(BALANCE, ADA) < amount:
            raise Rejection("poor")
        return NewEvent.of(ADA, Withdrawn(amount))

    return command


def test_first_load_needs_no_read_index_and_a_warm_command_only_appends(client, rival, calls_of):
    rival(10)
    client.head()
    assert calls_of(withdraw(4)) == ["local 1", "append"]
    assert calls_of(withdraw(4)) == ["append"]
    with pytest.raises(Rejection, match="poor"):
        calls_of(withdraw(4))
    assert calls_of(withdraw(2), attempts=1) == ["linearizable", "append"]


def read_dropped_log():
    raise LogNotFoundError("the stale state names it")


@pytest.mark.parametrize(
    "when_stale",
    [
        lambda: Rejection("stale"),
        lambda: 1 / 0,
        read_dropped_log,
        lambda: None,
        lambda: NewEvent.of(ADA, Withdrawn(0)),
        lambda: NewEvent.of(ADA, Frozen()),
    ],
    ids=["rejection", "exception", "failed call", "empty result", "conflict", "event that cannot be folded"],
)
def test_stale_state_changes_no_outcome(client, rival, when_stale):
    rival(1)
    client.load(BALANCE, ADA)
    rival(1)
    client.decide(lambda decision: when_stale() if decision.load(BALANCE, ADA) == 1 else NewEvent.of(ADA, Withdrawn(2)))
    assert client.load(BALANCE, ADA) == 0


def test_command_cannot_catch_the_failure_of_a_stale_load(client, rival, monkeypatch):
    pages, seen = Read.pages, []

    def lagging(self):
        if self._rest.consistency.local:
            raise EventsGoneError("only in the stale history")
        return pages(self)

    def command(decision):
        try:
            seen.append(decision.load(BALANCE, ADA))
        except EventsGoneError:
            seen.append(-1)
        return NewEvent.of("other", Deposited(1))

    rival(5)
    monkeypatch.setattr(Read, "pages", lagging)
    client.decide(command)
    assert seen == [5]


def test_only_conflicts_on_current_states_use_up_the_attempts(client, rival):
    seen = []

    def overtaken(decision):
        seen.append(decision.load(BALANCE, ADA))
        rival(1)
        return NewEvent.of(ADA, Withdrawn(0))

    with pytest.raises(ConflictError):
        client.decide(overtaken, attempts=2)
    assert seen == [0, 1, 2]


def test_commands_read_first_while_other_instances_often_outdate_their_states(rival, calls_of):
    for _ in range(40):
        rival(100)
        calls_of(withdraw(1))
    assert calls_of(withdraw(1)) == ["local 80", "append"]
    for _ in range(40):
        calls_of(withdraw(1))
    assert calls_of(withdraw(1)) == ["append"]


def test_generated_append_id_is_a_uuid_of_version_8_that_begins_with_its_known_position():
    ids = {UUID(bytes=pending._new_id(0x1234)) for _ in range(100)}
    assert (len(ids), {(one.version, one.hex[:12]) for one in ids}) == (100, {(8, "000000001234")})


def test_linearizable_reads_and_loads_ask_for_the_leader(client, settings, monkeypatch):
    asked = []
    monkeypatch.setattr(Nodes, "choose", lambda self, at_leader: asked.append(at_leader) or self.any())

    async def asks(call):
        asked.clear()
        await call
        return set(asked)

    async def main():
        async with AsyncClient(**settings) as own:

            async def command(decision):
                await decision.load(BALANCE, ADA)

            for call in (own.head(), anext(own.read(), None), own.decide(command)):
                assert await asks(call) == {True}
            assert await asks(anext(own.read(local=True), None)) == {False}

    asyncio.run(main())
