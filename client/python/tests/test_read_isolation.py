"""One read must not hold up the others, or send them to a lagging node. Needs no cluster."""

import asyncio

import pytest

from varve_client._protocol import pb
from varve_client._read import batches
from varve_client._transport.cluster import Cluster
from varve_client._transport.nodes import Nodes


@pytest.fixture
def sent(monkeypatch):
    """The sources in each batch that reaches a node without a leader, which answers only local reads."""
    sent = []

    class Call:
        def __init__(self, cluster, address, method, request, timeout):
            self.reads = [read.events for read in request.reads]
            sent.append([read.source for read in self.reads])

        async def response(self):
            if not all(read.consistency.local for read in self.reads):
                await asyncio.Event().wait()
            return pb.ReadBatchResponse(answers=[{"events": {"head": 1}} for _ in self.reads])

    monkeypatch.setattr(batches, "UnaryCall", Call)
    return sent


def reader():
    shared = batches.ReadBatches(Cluster("node:1", None, None, 60, False))
    shared.supported.add("node:1")
    return lambda source, local: asyncio.create_task(
        shared.first_page(pb.ReadRequest(source=source, consistency={"local": local}), 5, not local)
    )


def test_local_read_does_not_wait_for_linearizable_ones(sent):
    async def main():
        read = reader()
        waiting = [read("linearizable", False) for _ in range(100)]
        assert await read("local", True)
        assert not any(task.done() for task in waiting)

    asyncio.run(main())


def test_read_is_sent_after_the_application_cancels_the_sender(sent):
    async def main():
        wanted = reader()("wanted", True)
        await asyncio.sleep(0)
        for task in asyncio.all_tasks() - {asyncio.current_task(), wanted}:
            task.cancel()
        assert await wanted

    asyncio.run(main())


def test_cancelled_read_is_not_sent(sent):
    async def main():
        read = reader()
        cancelled, wanted = read("cancelled", True), read("wanted", True)
        await asyncio.sleep(0)
        cancelled.cancel()
        assert await wanted

    asyncio.run(main())

    assert sent == [["wanted"]]


def test_read_that_gives_up_on_its_batch_leaves_the_silent_leader(sent):
    async def main():
        cluster = Cluster("node:1,node:2", None, None, 60, False)
        cluster.nodes.leader = "node:1"
        shared = batches.ReadBatches(cluster)
        shared.supported.add("node:1")
        assert await shared.first_page(pb.ReadRequest(source="a"), 0.3, True) is None
        assert cluster.nodes.choose(True) == "node:2"

    asyncio.run(main())


def test_failover_tries_a_lagging_node_last():
    nodes = Nodes("n:1,n:2,n:3", False)
    first, lagging, third = nodes.addresses
    nodes.learn_lag(lagging, {"varve-lagging": "true"})

    nodes.failed(first)
    assert nodes.any() == third
    nodes.failed(third)
    assert nodes.any() == lagging
