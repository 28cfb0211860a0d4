"""The event types, aggregate and command that ../../scenarios/README.md specifies."""

import contextlib
from dataclasses import dataclass

from varve_client import Aggregate, FailedPreconditionError, NewerEventError, NewEvent, Rejection, event_type


@event_type("Added")
@dataclass
class AddedV1:
    tens: int


@event_type("Added", generation=2, formerly=["Put"])
@dataclass
class Added:
    amount: int

    @classmethod
    def upcast(cls, old: AddedV1):
        return cls(10 * old.tens)


def add(total, event: Added):
    return total + event.amount


SUM = Aggregate(int, add, ignore=["T0"])


def spent(total, amount):
    if total < amount:
        raise Rejection("too little")
    return NewEvent.of("s", Added(-amount))


def blocking_spend(amount):
    return lambda decision: spent(decision.load(SUM, "s"), amount)


def asyncio_spend(amount):
    async def command(decision):
        return spent(await decision.load(SUM, "s"), amount)

    return command


def consumer(client, spend, report):
    def added(event: Added, recorded, context):
        return context.decide(spend(event.amount)) if recorded.source == "order" else report(f"added {event.amount}")

    return client.group("g").handle([added], sources="all", ignore=["T0"], batch_events=10)


@contextlib.contextmanager
def outcome(results):
    try:
        yield
    except Rejection:
        results.append("rejected")
    except FailedPreconditionError as error:
        results.append("NEWER_EVENT" if isinstance(error, NewerEventError) else "UNREADABLE")
