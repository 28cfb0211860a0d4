"""Concurrent commands of a caching client, against the same commands run one at a time on folds. Needs no cluster."""

import asyncio
import contextlib
import random
from collections import Counter
from dataclasses import dataclass
from functools import partial
from types import SimpleNamespace
from typing import Annotated

import pytest
from simulated_log import SimulatedLog, simulate

from varve_client import Aggregate, ConflictError, Event, EventTag, NewEvent, Rejection, _decide, _decision, event_type
from varve_client._decision_reads import DecisionReads
from varve_client._model import states, turns

ACCOUNTS = "xyz"
ACCOUNT = EventTag[str]("account")


@event_type("Booked")
@dataclass
class Booked:
    account: Annotated[str, ACCOUNT]
    amount: int


def book(account, amount):
    return NewEvent.of(account, Booked(account, amount))


def balance_after(balance, event: Booked):
    return balance + event.amount


def raw_balance_after(balance, event: Event):
    return balance + amount(event)


def facts(events):
    """What each way of reading must return for each account. Only bookings of 0 are erased."""
    found = Counter()
    for event in events:
        found["version", event.source] += 1
        for way in ("source", "tag", "events") if event.type == "Booked" else ():
            found[way, event.source] += amount(event)
    return found


def amount(event):
    return int(event.data.rpartition(b":")[2][:-1])


class World:
    def __init__(self, seed):
        self.chance, self.log, self.runs = random.Random(seed), SimulatedLog(seed), 0
        self.client = self.log.client()
        size = self.chance.choice([1, 10])
        self.balance = Aggregate(int, balance_after, on_erased=lambda balance, stub: balance, cache_size=size)
        self.raw_balance = Aggregate(int, raw_balance_after, on_erased=lambda balance, stub: balance, cache_size=0)
        self.log.add(*(book(account, 20) for account in ACCOUNTS))

    async def read(self, decision, way, account):
        if way == "version":
            return await decision.version(account)
        if way == "events":
            return await decision.load(self.raw_balance, account)
        return await decision.load(self.balance, account if way == "source" else ACCOUNT.filter(account))

    def step(self):
        """A command, as what it reads and a function from those values to its events or a rejection."""
        ways = ["source", "source", "tag", "events", "version"]
        reads = [(self.chance.choice(ways), one) for one in self.chance.sample(ACCOUNTS, self.chance.randint(1, 3))]
        payee, most = self.chance.choice(ACCOUNTS), self.chance.choice([0, 5, 15, 1000])

        def decide(seen):
            if seen[0] < most or not most:
                return Rejection(seen) if most else []
            moved = 1 + sum(seen) % most
            return [book(reads[0][1], -moved), book(payee, moved)]

        return reads, decide

    async def check_command(self):
        """Runs one step, or composes several. Some go on after a step's rejection, and some start all steps at once."""
        steps, seen = [self.step() for _ in range(self.chance.choice([1, 1, 2, 3]))], []
        is_lenient, at_once = self.chance.random() < 0.5, self.chance.random() < 0.5

        async def run_step(reads, decide, decision):
            seen.append([await self.read(decision, *one) for one in reads])
            return decide(seen[-1])

        async def command(decision):
            self.runs += 1
            seen.clear()
            first, *later = [partial(run_step, *step) for step in steps]
            if not later:
                return await first(decision)
            if is_lenient and at_once:
                await asyncio.gather(*map(decision.run, [first, *later]), return_exceptions=True)
                return None
            for step in (first, *later):
                with contextlib.suppress(Rejection if is_lenient else ()):
                    await decision.run(step)

        def alone(position):
            """What the steps see and append if nothing else runs."""
            values, events = [], []
            for reads, decide in steps:
                found = facts([*self.log.events[:position], *events])
                values.append([found[one] for one in reads])
                if isinstance(decided := decide(values[-1]), list):
                    events += decided
                elif not is_lenient:
                    return values, []
            return values, [event.data for event in events]

        await asyncio.sleep(self.chance.uniform(0, 0.05 if self.has_rival else 0.005))
        earliest = len(self.log.events)
        try:
            appended = await self.client.decide(command, attempts=self.attempts)
        except Rejection:
            appended = None
        except ConflictError:
            decided = [decide(values) for (_, decide), values in zip(steps, seen, strict=False)]
            assert self.has_rival and any(one and isinstance(one, list) for one in decided), "needless conflict"
            return
        if appended:
            stored = [event.data for event in self.log.events[appended.first_position - 1 : appended.last_position]]
            assert (seen, stored) == alone(appended.first_position - 1), "wrong commit"
        else:
            moments = range(earliest, len(self.log.events) + 1)
            assert (seen, []) in map(alone, moments), "the states never held together"

    async def rival(self):
        while True:
            await asyncio.sleep(self.chance.uniform(0, 0.01))
            payer, payee = self.chance.sample(ACCOUNTS, 2)
            self.log.add(book(payer, -1), book(payee, 1), book(payee, 0))
            if self.chance.random() < 0.1:
                self.log.erase(self.log.events[-1])

    async def play(self, commands=30):
        self.has_rival = self.chance.random() < 0.5
        self.attempts = 2 if self.has_rival else 4
        if self.has_rival:
            asyncio.ensure_future(self.rival())
        await asyncio.gather(*(self.check_command() for _ in range(commands)))
        assert self.has_rival or self.runs <= 3 * commands, "too many runs"
        for account in ACCOUNTS:
            earliest = len(self.log.events)
            loaded = await self.client.load(self.balance, account)
            moments = range(earliest, len(self.log.events) + 1)
            assert loaded in (facts(self.log.events[:at])["source", account] for at in moments), "wrong cache"


def play_all():
    for seed in range(30):
        simulate(World(seed).play())


def test_commands_end_as_they_would_one_at_a_time_and_do_not_conflict_with_each_other():
    play_all()


async def no_turn(*arguments):
    return False


async def no_check(*arguments):
    return None


async def newest_version(reads, source, position):
    return await reads.log.version(source)


BUGS = {
    "no turns": (turns.Turn, "take", no_turn, "needless conflict|too many runs"),
    "rejections are not checked": (_decide._Execution, "_check", no_check, "never held"),
    "a repeated run folds past its position": (states, "up_to", lambda position, events: events, "never held"),
    "a repeated run gets the newest version": (DecisionReads, "_version_at", newest_version, "never held"),
    "a load misses earlier commands": (_decision, "fold_pending", lambda loaded, _: loaded.entry, "wrong commit|never"),
    "nested commands run at once": (_decision, "asyncio", SimpleNamespace(Lock=contextlib.nullcontext), "wrong|never"),
}


@pytest.mark.parametrize("bug", BUGS)
def test_model_finds_a_seeded_bug(bug, monkeypatch):
    *target, symptom = BUGS[bug]
    monkeypatch.setattr(*target)
    with pytest.raises(AssertionError, match=symptom):
        play_all()
