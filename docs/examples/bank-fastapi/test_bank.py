from varve_client import NewEvent
from varve_client.testing import Given

from account import Deposit, Transfer
from events import MoneyDeposited, MoneyWithdrawn
from vouchers import Redeem

ADA, BOB = "account/ada", "account/bob"
ADA_HAS_100 = Deposit(account=ADA, amount=100).decide


def test_transfer_changes_both_accounts(given: Given) -> None:
    given(ADA_HAS_100).when(Transfer(payer=ADA, payee=BOB, amount=100).decide).then_events(
        NewEvent.of(ADA, MoneyWithdrawn(account=ADA, amount=100)),
        NewEvent.of(BOB, MoneyDeposited(account=BOB, amount=100)),
    )


def test_transfer_cannot_overdraw(given: Given) -> None:
    given(ADA_HAS_100).when(Transfer(payer=ADA, payee=BOB, amount=130).decide).then_rejected("30 missing")


def test_concurrent_use_of_a_voucher_conflicts(given: Given) -> None:
    by_ada, by_bob = Redeem(account=ADA, code="spring"), Redeem(account=BOB, code="spring")
    given().meanwhile(by_bob.decide).when(by_ada.decide).then_conflict()
