from pydantic import BaseModel, Field
from varve_client import Aggregate, Decision, NewEvent, Rejection

from account import AccountId
from events import VOUCHER, VoucherRedeemed


def used_after(used: bool, event: VoucherRedeemed) -> bool:
    return True


USED = Aggregate(initial=lambda: False, evolve=used_after)


class Redeem(BaseModel):
    account: AccountId
    code: str = Field(min_length=1)

    def decide(self, decision: Decision) -> NewEvent:
        if decision.load(USED, VOUCHER.filter(self.code)):
            raise Rejection("the voucher is used")
        return NewEvent.of(self.account, VoucherRedeemed(account=self.account, code=self.code, amount=5))
