"""The declarations that the tests of the typed API share."""

from dataclasses import dataclass
from typing import Annotated

from varve_client import Aggregate, Event, EventTag, NewEvent, Rejection, event_type

VOUCHER = EventTag[str]("voucher")


@event_type("Deposited", formerly=["PaidIn"])
@dataclass(frozen=True)
class Deposited:
    amount: int


@event_type("Withdrawn")
@dataclass(frozen=True)
class Withdrawn:
    amount: int


@event_type("Redeemed")
@dataclass(frozen=True)
class Redeemed:
    code: Annotated[str, VOUCHER]
    amount: int = 5


@event_type("Frozen")
@dataclass(frozen=True)
class Frozen:
    pass


AccountEvent = Deposited | Withdrawn | Redeemed


def balance_after(balance: int, event: AccountEvent) -> int:
    return balance - event.amount if isinstance(event, Withdrawn) else balance + event.amount


def used_after(used: bool, event: "Redeemed") -> bool:
    return True


def count_after(count: int, event: Event) -> int:
    return count + 1


COUNT = Aggregate(int, count_after)
BALANCE = Aggregate(int, balance_after, ignore=["Viewed"])
USED = Aggregate(bool, used_after)


@dataclass(frozen=True)
class NotEnoughMoney(Rejection):
    missing: int


def withdraw(account, amount):
    def command(decision):
        if amount > (balance := decision.load(BALANCE, account)):
            raise NotEnoughMoney(amount - balance)
        return NewEvent.of(account, Withdrawn(amount))

    return command


def redeem(account, code):
    def command(decision):
        if decision.load(USED, VOUCHER.filter(code)):
            raise Rejection("used")
        return NewEvent.of(account, Redeemed(code))

    return command
