from typing import Annotated

from pydantic import BaseModel, Field, PositiveInt
from varve_client import Aggregate, Decision, NewEvent, Rejection

from events import AccountEvent, MoneyDeposited, MoneyWithdrawn

AccountId = Annotated[str, Field(pattern=r"^account/\w+$")]


def balance_after(balance: int, event: AccountEvent) -> int:
    return balance - event.amount if isinstance(event, MoneyWithdrawn) else balance + event.amount


BALANCE = Aggregate(initial=lambda: 0, evolve=balance_after)


class Deposit(BaseModel):
    account: AccountId
    amount: PositiveInt

    def decide(self, decision: Decision) -> NewEvent:
        return NewEvent.of(self.account, MoneyDeposited(account=self.account, amount=self.amount))


class Withdraw(BaseModel):
    account: AccountId
    amount: PositiveInt

    def decide(self, decision: Decision) -> NewEvent:
        balance = decision.load(BALANCE, self.account)
        if self.amount > balance:
            raise Rejection(f"{self.amount - balance} missing")
        return NewEvent.of(self.account, MoneyWithdrawn(account=self.account, amount=self.amount))


class Transfer(BaseModel):
    payer: AccountId
    payee: AccountId
    amount: PositiveInt

    def decide(self, decision: Decision) -> None:
        decision.run(Withdraw(account=self.payer, amount=self.amount).decide)
        decision.run(Deposit(account=self.payee, amount=self.amount).decide)
