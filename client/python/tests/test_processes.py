"""However a process starts or ends, calls keep their timeouts, and no accepted append is dropped silently."""

import gc
import socket
import threading
from concurrent.futures import wait

import pytest
from conftest import TIMEOUT, eventually, running

from varve_client import Client, ClientClosedError, ConflictError, NewEvent, OverloadedError


@pytest.fixture
def silent_node():
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield f"127.0.0.1:{server.getsockname()[1]}"


@pytest.mark.parametrize("call", ["Client(**settings).head()", "asyncio.run(AsyncClient(**settings).head())"])
def test_gevent_is_refused(program, call):
    process = program(f"""
        from gevent import monkey
        monkey.patch_all(ssl=False)
        {call}
    """)

    assert "FailedPreconditionError: gevent has patched" in process.communicate(timeout=TIMEOUT)[1]


@pytest.mark.parametrize("day", ["2001-03-01", "2101-03-01"])
def test_calls_succeed_and_time_out_under_a_frozen_clock(program, silent_node, day):
    process = program(f"""
        import freezegun
        client, unreachable = Client(**settings), Client("{silent_node}", timeout=0.2)
        client.head()
        with freezegun.freeze_time("{day}"):
            print(client.append(NewEvent("a", "T")).last_position)
            for call in (unreachable.head, unreachable.read().__next__, unreachable.submit(NewEvent("a", "T")).result):
                try:
                    call()
                except (UnavailableError, DeadlineExceededError):
                    print("timeout")
    """)

    assert process.communicate(timeout=TIMEOUT) == ("1\n" + "timeout\n" * 3, "")


@pytest.mark.parametrize(
    ("work", "stored"),
    [("submit()", 500), ("submit(); sys.exit(1)", 500), ("later()", 500), ("submit(); later()", 1000)],
)
def test_multiprocessing_child_waits_for_submitted_appends(client, program, work, stored):
    process = program(f"""
        import multiprocessing
        client = Client(**settings)

        def submit():
            for _ in range(500):
                client.submit(NewEvent("a", "T"))

        def later():
            threading.Thread(target=lambda: (threading.main_thread().join(), submit())).start()

        def work():
            {work}

        multiprocessing.get_context("fork").Process(target=work).start()
    """)

    assert process.communicate(timeout=TIMEOUT) == ("", "")
    assert client.head() == stored


@pytest.mark.parametrize(
    "start",
    [
        "child = billiard.Process(target=work); child.start(); child.join()",
        # As in Celery, the pool has an exit callback of its own.
        "pool = billiard.pool.Pool(1, on_process_exit=stop); pool.apply(work, (1,)); pool.close(); pool.join()",
        "atexit.register(work)",
    ],
)
def test_submitted_appends_survive_where_atexit_does_not_close_the_client(client, program, start):
    process = program(f"""
        import atexit, billiard.pool

        def work(count=50):
            client = Client(**settings)
            for _ in range(count):
                client.submit(NewEvent("a", "T"))

        def stop(pid, code):
            work(49)
            time.sleep = lambda seconds: None  # The worker's last pause would hide a loss.

        {start}
    """)

    errors = process.communicate(timeout=TIMEOUT)[1]
    # Python 3.12 and later may refuse the client's thread at exit.
    assert client.head() == 50 or "can't create new thread" in errors, errors


def test_only_unchecked_failures_are_logged(client, caplog):
    checked, kept, dropped = (client.submit(NewEvent(source, "T"), expected_version=1) for source in "abc")
    wait([kept, dropped])
    with pytest.raises(ConflictError):
        checked.result()

    del dropped
    eventually(lambda: (gc.collect(), caplog.messages)[1])
    client.close()

    first, second = caplog.messages
    assert "c is at version 0" in first and "b is at version 0" in second and second.startswith("1 ")


def test_read_in_a_callback_is_refused(program, silent_node):
    process = program(f"""
        client = Client("{silent_node}", timeout=2)
        client.submit(NewEvent("a", "T")).add_done_callback(lambda _: list(client.read()))
    """)

    assert "would deadlock" in process.communicate(timeout=TIMEOUT)[1]


def test_appends_that_fail_at_exit_are_logged(program, silent_node):
    process = program(f"""
        client = Client("{silent_node}", timeout=2)
        for _ in range(3):
            client.submit(NewEvent("a", "T"))
    """)

    assert process.communicate(timeout=TIMEOUT)[1].startswith("3 submitted appends failed")


def test_submit_raises_if_it_cannot_accept_the_append(silent_node, monkeypatch):
    monkeypatch.setattr("varve_client._blocking.submissions._MAX_PENDING", 1)
    with Client(silent_node, timeout=TIMEOUT) as client:
        first = client.submit(NewEvent("a", "T"))
        with pytest.raises(OverloadedError):
            client.submit(NewEvent("a", "T"), timeout=0.05)
        first.cancel()

    with pytest.raises(ClientClosedError):
        client.submit(NewEvent("a", "T"))


def test_close_accepts_no_append_that_it_would_cut_off(silent_node):
    client = Client(silent_node, timeout=TIMEOUT)
    first = client.submit(NewEvent("a", "T"))
    closing = threading.Thread(target=client.close)
    closing.start()
    eventually(lambda: client._core._cluster.draining)

    for call in (client.append, client.submit):
        with pytest.raises(ClientClosedError):
            call(NewEvent("a", "T"), timeout=1)
    first.cancel()
    closing.join()


def test_close_in_a_signal_handler_lets_the_interrupted_submit_finish(client, program):
    process = program("""
        client = Client(**settings)
        signal.signal(signal.SIGTERM, lambda *_: client.close())

        def interrupted():
            with client._submissions._window._cond:
                signal.raise_signal(signal.SIGTERM)
            yield NewEvent("a", "T")

        for events in (NewEvent("a", "T"), interrupted(), NewEvent("a", "T")):
            client.submit(events)
    """)

    assert process.communicate(timeout=TIMEOUT)[1].endswith("ClientClosedError: the client is closed\n")
    assert client.head() == 2


def test_close_logs_the_failed_submit_of_a_finishing_handler(client, caplog):
    started, futures = threading.Event(), []

    def handle(event, context):
        started.set()
        eventually(lambda: consumer._core._stopping)
        futures.append(client.submit(NewEvent("a", "T"), expected_version=0))

    client.append(NewEvent("a", "T"))
    client.group("g").create()
    with running(consumer := client.group("g").handle(sources="all", otherwise=handle)):
        assert started.wait(TIMEOUT)
        client.close()

    assert "a is at version 1, not 0" in caplog.text


def test_short_lived_event_loops_leave_no_tracebacks(program):
    process = program("""
        async def main():
            async with AsyncClient(**settings) as client:
                await client.append(NewEvent("a", "T"))
                await anext(client.subscribe())

        Client(**settings).head()
        for _ in range(100):
            asyncio.run(main())
    """)

    assert process.communicate(timeout=TIMEOUT) == ("", "")
