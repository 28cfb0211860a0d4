"""An append's deadline covers all its attempts, and must not end the stream for the others. Needs no cluster."""

import asyncio
from types import SimpleNamespace

import pytest

from varve_client import AsyncClient, DeadlineExceededError, NewEvent, ScopeTooWideError, _log_base
from varve_client._append import appender, stream
from varve_client._append.leader_search import Found
from varve_client._protocol import pb
from varve_client._transport.cluster import Cluster
from varve_client._transport.log_state import LogState

UNKNOWN = pb.AppendStreamResponse(error={"code": "ERROR_CODE_OUTCOME_UNKNOWN"})
APPENDED = pb.AppendStreamResponse(appended={"first_position": 1, "last_position": 1})


@pytest.fixture
def node(monkeypatch):
    """Reports unknown outcomes on its first stream, after 59 simulated seconds, and acknowledges on later ones."""
    node = SimpleNamespace(now=0.0, timeouts=[])

    class Call:
        features, ended = (), False

        def __init__(self, cluster, address, method, on_response, on_change):
            self.callbacks = on_response, on_change
            self.response = APPENDED if node.timeouts else UNKNOWN

        def send(self, request):
            node.timeouts.append(request.timeout_millis)
            asyncio.get_running_loop().call_soon(self.respond)

        def respond(self):
            node.now = 59.0
            on_response, on_change = self.callbacks
            on_response(self.response)
            on_change()

        def end(self):
            self.ended = True

    async def find_leader(cluster, log, avoid=""):
        return Found("node:1", not avoid, pb.GetHeadResponse())

    monkeypatch.setattr(stream, "DuplexStream", Call)
    for module in (appender, stream):
        monkeypatch.setattr(module, "find_leader", find_leader)
        monkeypatch.setattr(module, "monotonic", lambda: node.now)
    return node


@pytest.mark.parametrize(
    ("timeouts", "resent_millis"),
    [
        ([60], [900]),
        ([60, 65], [5_750, 5_750]),
        ([60, 65, 600], [9_750, 9_750, 540_750]),
    ],
)
def test_retries_get_until_the_last_deadline_but_at_most_ten_seconds(node, timeouts, resent_millis):
    async def main():
        log = appender.Appender(Cluster("node:1", None, None, 60, False), LogState("default"))
        await asyncio.gather(*(log.append(pb.Append(), timeout) for timeout in timeouts))

    asyncio.run(main())

    assert node.timeouts[len(timeouts) :] == resent_millis


def test_narrowing_scopes_does_not_restart_the_timeout(monkeypatch):
    timeouts = []

    async def reject(self, append, timeout, identity):
        timeouts.append(timeout)
        raise ScopeTooWideError("too wide")

    monkeypatch.setattr(appender.Appender, "append", reject)
    monkeypatch.setattr(_log_base.LogBase, "_narrow_scopes", lambda *_: asyncio.sleep(0))
    monkeypatch.setattr(_log_base, "monotonic", lambda: 40 * len(timeouts))

    with pytest.raises(DeadlineExceededError):
        asyncio.run(AsyncClient("node:1").append(NewEvent("a", "T"), timeout=60))
    assert timeouts == [60, 20]
