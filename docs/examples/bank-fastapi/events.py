from typing import Annotated

from pydantic import BaseModel
from varve_client import EventTag, event_type

VOUCHER = EventTag[str]("voucher")


@event_type("MoneyDeposited")
class MoneyDeposited(BaseModel):
    account: str
    amount: int


@event_type("MoneyWithdrawn")
class MoneyWithdrawn(BaseModel):
    account: str
    amount: int


@event_type("VoucherRedeemed")
class VoucherRedeemed(BaseModel):
    account: str
    code: Annotated[str, VOUCHER]
    amount: int


AccountEvent = MoneyDeposited | MoneyWithdrawn | VoucherRedeemed
