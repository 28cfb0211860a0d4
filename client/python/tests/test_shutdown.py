"""A program may cancel all its other tasks, which include the client's, and go on using the client."""

import asyncio

import pytest

from varve_client import AsyncClient, NewEvent


async def cancel_other_tasks(turns):
    """Lets the other tasks reach a different point of their work for each number of turns."""
    for _ in range(turns):
        await asyncio.sleep(0)
    for task in asyncio.all_tasks() - {asyncio.current_task()}:
        task.cancel()


@pytest.mark.parametrize("turns", range(5))
def test_last_append_commits(client, settings, turns):
    async def main():
        async with AsyncClient(**settings) as other:
            await other.append(NewEvent("job", "Started"))
            cancelled = asyncio.create_task(other.append(NewEvent("worker", "Worked")))
            await cancel_other_tasks(turns)
            await other.append(NewEvent("job", "Stopped"))
            assert cancelled.done()

    asyncio.run(main())

    assert [event.type for event in client.read("job")] == ["Started", "Stopped"]
