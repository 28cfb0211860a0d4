"""However a program ends, finished work is acknowledged, and it does not hang."""

import asyncio
import signal

import pytest
from conftest import TIMEOUT

from varve_client import AsyncClient, FailedPreconditionError, NewEvent

BLOCKING = """
    def handle(event, context):
        print("started")
        while not consumer._core._stopping:
            time.sleep(0.01)

    client = Client(**settings)
    consumer = client.group("g").consumer(handle)
    signal.signal(signal.SIGTERM, lambda *_: consumer.stop())
"""

ASYNC = """
    async def main():
        async def handle(event, context):
            print("started")
            while not consumer._stopping:
                await asyncio.sleep(0.01)

        async with AsyncClient(**settings) as client:
            consumer = client.group("g").consumer(handle)
            task = asyncio.create_task(consumer.run())
            asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, task.cancel)
            %s

    asyncio.run(main())
"""


@pytest.fixture
def group(client):
    client.append([NewEvent("a", "T")] * 2)
    client.group("g").create()
    return client.group("g")


@pytest.mark.parametrize(
    ("script", "stop", "raised"),
    [
        (BLOCKING + "    consumer.run()", signal.SIGINT, "KeyboardInterrupt"),
        (BLOCKING + "    consumer.run()", signal.SIGTERM, None),
        (BLOCKING + "    threading.Thread(target=consumer.run).start(); input(); client.close()", None, None),
        (BLOCKING + "    threading.Thread(target=consumer.run, daemon=True).start(); input()", None, None),
        (ASYNC % "await task", signal.SIGTERM, "CancelledError"),
        (ASYNC % "await asyncio.to_thread(input)", None, None),
    ],
    ids=["Ctrl-C", "stop", "close", "exit", "cancel", "async close"],
)
def test_running_handler_is_acknowledged_and_no_other_starts(group, program, script, stop, raised):
    process = program(script)
    assert process.stdout.readline() == "started\n"

    if stop:
        process.send_signal(stop)
    output, errors = process.communicate("\n", TIMEOUT)

    assert raised in errors.splitlines()[-1] if raised else errors == ""
    assert (output, group.describe().waiting, group.describe().failing) == ("", 1, [])


def test_ctrl_c_ends_an_asyncio_consumer_without_failing_its_event(group, program):
    process = program(ASYNC % "await task")
    assert process.stdout.readline() == "started\n"

    process.send_signal(signal.SIGINT)

    assert process.communicate(timeout=TIMEOUT)[1].endswith("KeyboardInterrupt\n")
    # Python 3.10 cancels all tasks, and so the handler.
    assert (group.describe().waiting in (1, 2), group.describe().failing) == (True, [])


def test_end_of_the_event_loop_fails_no_event(group, program):
    process = program(
        ASYNC.replace("async with AsyncClient(**settings) as client", "if client := AsyncClient(**settings)")
        % "await asyncio.to_thread(input)"
    )
    assert process.stdout.readline() == "started\n"

    process.communicate("\n", TIMEOUT)

    assert (group.describe().waiting, group.describe().failing) == (2, [])


def test_second_ctrl_c_does_not_wait_for_a_hung_handler(client, program):
    client.append(NewEvent("a", "T"))
    process = program("""
        from datetime import timedelta

        def hang(event, context):
            print("started")
            while not consumer._core._stopping:
                time.sleep(0.01)
            print("stopping")
            time.sleep(1000)

        with Client(**settings) as client:
            client.group("g").create(ack_timeout=timedelta(hours=1))
            consumer = client.group("g").consumer(hang)
            consumer.run()
    """)

    for line in ("started\n", "stopping\n"):
        assert process.stdout.readline() == line
        process.send_signal(signal.SIGINT)

    assert process.communicate(timeout=TIMEOUT)[1].endswith("KeyboardInterrupt\n")


def test_ctrl_c_interrupts_a_subscription_which_can_continue(client, program):
    process = program("""
        client = Client(**settings)
        events = client.subscribe()
        try:
            threading.Timer(0.2, os.kill, [os.getpid(), signal.SIGINT]).start()
            next(events)
        except KeyboardInterrupt:
            client.append(NewEvent("a", "T"))
        print(next(events).position)
    """)

    assert process.communicate(timeout=TIMEOUT) == ("1\n", "")


def test_exit_waits_for_submitted_appends(client, program):
    process = program("""
        client = Client(**settings)
        for _ in range(3000):
            client.submit(NewEvent("a", "T"))
    """)

    assert process.communicate(timeout=TIMEOUT) == ("", "")
    assert client.head() == 3000


def test_fork_works_before_the_first_call_and_is_refused_after_it(program):
    process = program("""
        client = Client(**settings)
        for _ in range(2):
            if os.fork() == 0:
                try:
                    print(client.head())
                except FailedPreconditionError:
                    print("refused")
                os._exit(0)
            os.wait()
            client.head()
    """)

    assert process.communicate(timeout=TIMEOUT)[0] == "0\nrefused\n"


def test_cancelled_appends_leave_the_others_their_own_results(client, settings):
    async def main():
        async with AsyncClient(**settings) as client:
            await client.append(NewEvent("first", "T"))
            appends = [asyncio.create_task(client.append(NewEvent(f"s{n}", "T"))) for n in range(3000)]
            await appends[1]
            for cancelled in appends[::2]:
                cancelled.cancel()
            assert [list((await one).versions) for one in appends[1::2]] == [[f"s{n}"] for n in range(1, 3000, 2)]
        await asyncio.sleep(0.1)
        assert asyncio.all_tasks() == {asyncio.current_task()}

    asyncio.run(main())


def test_client_refuses_a_second_event_loop(client, settings):
    shared = AsyncClient(**settings)

    async def main():
        await shared.head()
        with pytest.raises(FailedPreconditionError, match="another event loop"):
            await asyncio.to_thread(lambda: asyncio.run(shared.head()))
        await shared.close()

    asyncio.run(main())
