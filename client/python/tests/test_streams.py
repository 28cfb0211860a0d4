"""A subscription delivers or raises: it never ends silently."""

import asyncio
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from conftest import TIMEOUT, eventually

from varve_client import AsyncClient, Client, ClientClosedError, FailedPreconditionError, LogNotFoundError, NewEvent

EVENT = NewEvent("a", "T")


def test_timed_out_wait_does_not_end_a_subscription(client, settings):
    async def main():
        async with AsyncClient(**settings) as client, client.subscribe() as events:
            for _ in range(3):
                with pytest.raises(asyncio.TimeoutError):
                    await asyncio.wait_for(anext(events), 0.05)
            await client.append(EVENT)
            assert (await anext(events)).position == 1

    asyncio.run(main())


def test_dropped_log_keeps_raising(client):
    client.append(EVENT)
    events = client.subscribe()
    next(events)

    client.logs.drop(client.name)

    for _ in range(2):
        with pytest.raises(LogNotFoundError):
            next(events)


def test_closing_the_client_raises_and_closing_the_stream_ends_it(client):
    first, second = client.subscribe(), client.subscribe()
    with ThreadPoolExecutor() as threads:
        closed, failed = threads.submit(list, first), threads.submit(list, second)
        eventually(lambda: len(client._core._cluster.calls) == 2)
        first.close()
        assert closed.result(TIMEOUT) == []
        client.close()
        assert isinstance(failed.exception(TIMEOUT), ClientClosedError)
    with pytest.raises(ClientClosedError):
        client.append(EVENT)


def test_abandoned_subscriptions_end_their_calls(client):
    client.append(EVENT)
    # More than one connection carries.
    subscriptions = [client.subscribe() for _ in range(250)]
    assert all(next(events).position == 1 for events in subscriptions)

    del subscriptions

    eventually(lambda: not client._core._cluster.calls)


class Proxy:
    """Forwards connections to a node. Once frozen, the existing ones stay open and carry nothing."""

    def __init__(self, target):
        host, port = target.split(":")
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.sockets, self.frozen = [self.listener], set()
        threading.Thread(target=self.accept, args=[(host, int(port))], daemon=True).start()

    def accept(self, node):
        try:
            while True:
                pair = self.listener.accept()[0], socket.create_connection(node)
                self.sockets += pair
                for ends in (pair, pair[::-1]):
                    threading.Thread(target=self.forward, args=ends, daemon=True).start()
        except OSError:
            return

    def forward(self, source, target):
        try:
            while (data := source.recv(65536)) and source not in self.frozen:
                target.sendall(data)
        except OSError:
            return


def test_subscription_resumes_after_its_connection_goes_silent(client, settings):
    proxy = Proxy(settings["targets"].split(",")[0])
    with Client(**settings | {"targets": proxy.address}, learn_addresses=False) as remote:
        client.append(EVENT)
        events = remote.subscribe()
        next(events)

        proxy.frozen.update(proxy.sockets)
        client.append(EVENT)

        # Sooner than gRPC's default timeout for a keepalive ping.
        with ThreadPoolExecutor() as threads:
            assert threads.submit(next, events).result(50).position == 2
    for one in proxy.sockets:
        one.close()


@pytest.mark.parametrize("source", ["a", "without-events"])
def test_read_reports_the_head_at_which_it_was_served(client, source):
    client.append([NewEvent("a", "T"), NewEvent("b", "T")])
    events = client.read(source)
    with pytest.raises(FailedPreconditionError):
        _ = events.head

    list(events)
    client.append(NewEvent(source, "T"))

    assert events.head == 2
