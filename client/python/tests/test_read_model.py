"""Read models on SQLite. real_postgres_read_model.py runs the same tests on PostgreSQL."""

import contextlib
import random
import sqlite3
from uuid import uuid4

import pytest
from bank import AccountEvent, Deposited, Frozen, Withdrawn, withdraw
from conftest import TIMEOUT, eventually, running

from varve_client import (
    CHECKPOINT_DDL,
    Client,
    DeadlineExceededError,
    EventsGoneError,
    FailedPreconditionError,
    Filter,
    InvalidArgumentError,
    NewerEventError,
    NewEvent,
)

AWKWARD = "o'?:x %s $1 \\ ~2e é"


class Shop:
    """A log, and a database with a table of entries."""

    def __init__(self, client, settings, stack, transaction, placeholder, serial):
        self.client, self.transaction = client, transaction
        self._settings, self._stack, self._mark = settings, stack, placeholder
        self.refused = {13}
        self.execute(f"CREATE TABLE entry (id {serial} PRIMARY KEY, source text, amount int)")

    def execute(self, sql):
        with self.transaction() as connection:
            cursor = connection.execute(sql)
            return cursor.description and cursor.fetchall()

    def insert(self, connection, source, amount):
        connection.execute(f"INSERT INTO entry (source, amount) VALUES ({self._mark}, {self._mark})", (source, amount))
        if amount in self.refused:
            raise ValueError("unlucky")

    def deposited(self, event: Deposited, recorded, connection):
        self.insert(connection, recorded.source, event.amount)

    def withdrawn(self, event: Withdrawn, recorded, connection):
        self.insert(connection, recorded.source, -event.amount)

    def erased(self, notice, connection, log):
        assert log == self.client.name
        connection.execute(f"DELETE FROM entry WHERE source = {self._mark}", (notice.source,))

    def define(self, *handlers, client=None, **options):
        client = client or self._stack.enter_context(Client(**self._settings))
        options = {"sources": ["account/"], "events": AccountEvent, "on_erased": self.erased} | options
        return client.read_model("entries", self.transaction, handlers or [self.deposited], **options)

    def start(self, *handlers, **options):
        return self._stack.enter_context(running(self.define(*handlers, **options)))

    def deposit(self, name, amount):
        return self.client.append(NewEvent.of(f"account/{name}", Deposited(amount)))

    def table(self):
        rows = {}
        for source, amount in self.execute("SELECT source, amount FROM entry ORDER BY id"):
            rows.setdefault(source.removeprefix("account/"), []).append(amount)
        return rows


@pytest.fixture
def shop(client, settings, tmp_path):
    @contextlib.contextmanager
    def transaction():
        with contextlib.closing(sqlite3.connect(tmp_path / "shop.db", timeout=TIMEOUT)) as connection, connection:
            yield connection

    with contextlib.ExitStack() as stack:
        yield Shop(client, settings, stack, transaction, "?", "integer")


def test_failing_source_is_parked_while_others_and_erasures_continue_and_a_fix_applies_it_in_order(shop, caplog):
    for name, amount in [("ada", 1), (AWKWARD, 2), (AWKWARD, 13), ("bob", 3), (AWKWARD, 4), ("cy", 5), ("cy", 13)]:
        shop.deposit(name, amount)
    with running(shop.define()) as model:
        model.wait_for(shop.deposit("bob", 6))
        assert shop.table() == {"ada": [1], "bob": [3, 6], "cy": [5], AWKWARD: [2]}
        assert {(one.source, one.version) for one in model.parked} == {("account/cy", 2), (f"account/{AWKWARD}", 2)}
        assert not model.failures and "has parked account/cy" in caplog.text
        hidden = shop.deposit(AWKWARD, 7)
        for waiting in (model, shop.define()):
            with pytest.raises(FailedPreconditionError, match="has parked account/o'.*unlucky"):
                waiting.wait_for(hidden)

        for source in ("account/ada", "account/cy"):
            shop.client.erase(source=source, reason="asked")
        model.wait_for(None)
        eventually(lambda: len(model.parked) == 1)
        assert shop.table() == {"bob": [3, 6], AWKWARD: [2]}

    shop.refused.clear()
    (fixed := shop.start()).wait_for(shop.deposit("bob", 8))
    eventually(lambda: not fixed.parked)
    assert shop.table() == {"bob": [3, 6, 8], AWKWARD: [2, 13, 4, 7]}


def test_two_instances_apply_each_event_once_although_handlers_fail_at_random(shop):
    chance, failing = random.Random(7), [True]

    def deposited(event: Deposited, recorded, connection):
        shop.deposited(event, recorded, connection)
        if failing and (recorded.source == "account/0" or chance.randrange(100) == 0):
            raise ValueError("as seeded")

    models = [shop.start(deposited), shop.start(deposited)]
    shop.client.append([NewEvent.of(f"account/{amount % 50}", Deposited(amount)) for amount in range(100, 1100)])
    models[0].wait_for(None)
    assert "account/0" in [one.source for one in models[0].parked]
    failing.clear()
    eventually(lambda: not any(model.parked for model in models))
    assert shop.table() == {str(rest): list(range(100 + rest, 1100, 50)) for rest in range(50)}


@pytest.mark.parametrize("park", [True, False])
def test_missing_table_or_any_error_without_parking_holds_up_the_log(shop, park):
    shop.execute("ALTER TABLE entry RENAME TO late" if park else "SELECT 1")
    shop.deposit("ada", 13)
    last = shop.deposit("bob", 2)
    model = shop.start(park=park)
    eventually(lambda: shop.client.name in model.failures)
    assert not model.parked
    shop.refused.clear()
    shop.execute("ALTER TABLE late RENAME TO entry" if park else "SELECT 1")
    model.wait_for(last)
    assert list(shop.table()) == ["ada", "bob"]


def test_start_is_not_confused_by_another_instance_that_tests_its_transactions(shop):
    shop.execute(CHECKPOINT_DDL)
    shop.execute(f"INSERT INTO varve_log_checkpoint VALUES ('entries', '_x', '{uuid4()}', -1)")
    shop.start().wait_for(shop.deposit("ada", 1))
    assert shop.table() == {"ada": [1]}


def test_unknown_type_waits_for_a_newer_instance_unless_a_device_has_sent_it(shop):
    def frozen(event: Frozen, recorded, connection):
        shop.insert(connection, recorded.source, 0)

    shop.client.append(NewEvent("account/eve", "Invented", tags=["_varve/user:eve"]))
    shop.deposit("ada", 1)
    shop.client.append(NewEvent.of("account/ada", Frozen()))
    last = shop.deposit("bob", 2)
    old = shop.start()
    eventually(lambda: isinstance(old.failures.get(shop.client.name), NewerEventError))
    assert (shop.table(), [one.source for one in old.parked]) == ({"ada": [1]}, ["account/eve"])

    shop.start(shop.deposited, frozen)
    old.wait_for(last)
    assert shop.table() == {"ada": [1, 0], "bob": [2]}
    eventually(lambda: not old.failures)


def test_another_selection_is_refused_until_a_higher_generation_rebuilds_the_table(shop, trim):
    both = shop.deposited, shop.withdrawn
    rebuilding = {"on_reset": lambda connection: connection.execute("DELETE FROM entry")}
    shop.deposit("ada", 9)
    last = shop.client.decide(withdraw("account/ada", 9))
    (old := shop.start()).wait_for(last)

    for attempt, message in [
        (shop.define(*both).run, "has run without a handler for 'Withdrawn'"),
        (lambda: shop.define(*both).wait_for(last), "has run without a handler for 'Withdrawn'"),
        (shop.define(sources="all").run, "has run with the sources account/, and now has all"),
        (shop.define(log="default").run, "has run on the log t-.*, and now on default"),
        (shop.define(*both, generation=2).run, "empty them in on_reset"),
        (shop.define(events=None, generation=2, **rebuilding).run, "keeps its tables.*'Withdrawn'"),
    ]:
        with pytest.raises(FailedPreconditionError, match=message):
            attempt()
    with pytest.raises(InvalidArgumentError, match="log: is required"):
        shop.define(log_prefix="t-").wait_for(last)
    with pytest.raises(DeadlineExceededError, match="has not started"):
        shop.define(*both, generation=2).wait_for(last, timeout=0.1)
    assert shop.table() == {"ada": [9]}

    shop.start(*both, generation=2, **rebuilding).wait_for(last)
    old.wait_for(shop.deposit("ada", 1))
    with pytest.raises(FailedPreconditionError, match="run the newer release"):
        shop.define().run()
    trim("account/ada", 1)
    with pytest.raises(EventsGoneError, match="keeps its tables"):
        shop.define(*both, generation=3, **rebuilding).run()
    assert shop.table() == {"ada": [9, -9, 1]}


def test_name_belongs_to_one_read_model_and_a_misspelled_prefix_is_reported(shop, caplog):
    shop.execute(CHECKPOINT_DDL)
    shop.execute("INSERT INTO varve_log_checkpoint VALUES ('entries', 'x', '', 1)")
    with pytest.raises(FailedPreconditionError, match="has the name of a projection"):
        shop.define().run()
    shop.execute("DELETE FROM varve_log_checkpoint")

    shop.deposit("ada", 1)
    shop.start(client=shop.client, sources=["accounts/"])
    eventually(lambda: "(accounts/) have no events so far, although account/ada has a Deposited" in caplog.text)
    with pytest.raises(FailedPreconditionError, match="has the name of another"):
        shop.define(client=shop.client).run()


def in_with_block(connection):
    with connection:
        pass


@pytest.mark.parametrize("mistake", [lambda own: own.commit(), lambda own: own.execute("COMMIT"), in_with_block])
def test_handler_that_commits_fails_its_event(shop, mistake):
    def deposited(event: Deposited, recorded, connection):
        shop.deposited(event, recorded, connection)
        mistake(connection)

    with pytest.raises(FailedPreconditionError, match="would end its checkpoint's transaction"):
        shop.start(deposited).wait_for(shop.deposit("ada", 1))
    assert shop.table() == {}


def test_raw_projection_warns_of_a_changed_filter_a_shared_name_a_commit_and_no_writes(shop, caplog):
    def define(name, types, handler):
        return shop.client.projection(name, shop.transaction, handler, filter=Filter(types=types))

    def proper(event, connection, log):
        shop.insert(connection, event.source, 1)

    shop.execute(CHECKPOINT_DDL)
    last = shop.client.append([NewEvent("a", "A")] * 20).last_position
    for types in (["A", "B"], ["B", "A"]):
        with running(define("p", types, proper)) as projection:
            projection.wait_for(last)
    assert not caplog.messages

    with running(define("p", ["A"], proper)):
        eventually(lambda: "the projection p has run with another filter" in caplog.text)
        with running(define("p", ["A"], lambda *_: None)):
            eventually(lambda: "two projections are named p" in caplog.text)
    with running(define("q", ["A"], lambda event, connection, log: connection.commit())):
        eventually(lambda: "projection q commits or rolls back" in caplog.text)
    with running(define("r", ["A"], lambda *_: None)):
        eventually(lambda: "projection r writes nothing on its connection" in caplog.text)
