import asyncio
from datetime import timedelta

import pytest
from conftest import TIMEOUT, eventually, running

from varve_client import AsyncClient, FailedPreconditionError, Filter, InvalidArgumentError, NewEvent


@pytest.fixture
def group(client):
    client.append(NewEvent("a", "Placed"))
    group = client.group("g")
    group.create(filter=Filter(types=["Placed"]), attempts=1)
    return group


def test_create_warns_of_a_wider_filter(group, caplog):
    group.create(filter=Filter(types=["Placed"], tags=["urgent"]), attempts=1)

    assert "keeps its wider filter" in caplog.text


def test_failed_source_is_parked_resumed_and_skipped(group, caplog):
    def fail(event, context):
        raise KeyError("mail") from OSError("no route")

    consume = lambda: group.consumer(fail, until_idle=True).run()  # noqa: E731
    consume()

    assert [(one.source, one.error) for one in group.describe().parked] == [
        ("a", "KeyError: 'mail'; caused by OSError: no route")
    ]
    assert "version 1 of a" in caplog.text and "Traceback" in caplog.text
    assert group.resume("a") == 1
    consume()
    assert group.skip("a", 1)
    assert group.describe().parked == []
    assert (group.delete(), group.delete()) == (True, False)


def test_reaction_commits_once_and_a_second_is_rejected(client, group):
    results = []

    def react(event, context):
        results.append(context.decide(lambda decision: NewEvent("out", "Reacted", {"seen": decision.version("out")})))
        with pytest.raises(FailedPreconditionError):
            context.append(NewEvent("out", "Again"))

    for _ in range(2):
        group.rewind("first")
        consumer = group.consumer(react, until_idle=True)
        consumer.run()

    with pytest.raises(FailedPreconditionError, match="only once"):
        consumer.run()
    assert [result.done_before for result in results] == [False, True]
    assert (client.version("out"), group.describe().parked) == (1, [])


async def never_awaited(event, context):
    pass


def generator(event, context):
    yield


@pytest.mark.parametrize("handler", [lambda *arguments: never_awaited(*arguments), generator])
def test_handler_whose_code_does_not_run_acknowledges_nothing(group, handler):
    with pytest.raises(InvalidArgumentError):
        group.consumer(never_awaited)

    group.consumer(handler, until_idle=True).run()

    assert "TypeError" in group.describe().parked[0].error


async def forget_await(event, context):
    context.append(NewEvent("out", "Reacted")).close()


async def cancel_itself(event, context):
    raise asyncio.CancelledError


@pytest.mark.parametrize(("handle", "error"), [(forget_await, "await it"), (cancel_itself, "CancelledError")])
def test_unfinished_handler_fails_its_event(group, settings, handle, error):
    async def main():
        async with AsyncClient(**settings) as client:
            await client.group("g").consumer(handle, until_idle=True).run()

    asyncio.run(main())

    assert error in group.describe().parked[0].error


def test_concurrent_consumers_keep_each_source_in_order(client):
    logs = [f"{client.name}.{number}" for number in range(2)]
    client.logs.create(*logs)
    group = client.group("g", log_prefix=f"{client.name}.")
    group.create(ack_timeout=timedelta(seconds=TIMEOUT))
    seen = {}

    def consumer():
        def handle(event, context):
            seen.setdefault((context.log, event.source), []).append(event.version)

        return running(group.consumer(handle, concurrency=8, batch_events=7))

    with consumer(), consumer():
        for log in logs:
            client.log(log).append(NewEvent(f"s{number % 20}", "T") for number in range(1000))
        eventually(lambda: group.describe().waiting == 0)

    assert list(seen.values()) == [list(range(1, 51))] * 40
