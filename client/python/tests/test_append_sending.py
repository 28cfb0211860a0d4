"""When an append is sent, and in which frame. Needs no cluster."""

import asyncio

import pytest
from conftest import TIMEOUT

from varve_client import LogIdentityMismatchError
from varve_client._append import appender, stream
from varve_client._append.leader_search import Found
from varve_client._protocol import pb
from varve_client._transport.cluster import Cluster
from varve_client._transport.log_state import LogState

APPENDED = pb.AppendStreamResponse(appended={"first_position": 1, "last_position": 1})
UNAVAILABLE = pb.AppendStreamResponse(error={"code": "ERROR_CODE_UNAVAILABLE"})


class FakeCall:
    """Records the size of each frame, and responds to its appends."""

    features, ended, failure = ("frames",), False, None

    def __init__(self, cluster, address, method, on_response, on_change):
        self.address, self.on_response, self.on_change = address, on_response, on_change
        self.frames: list[int] = []
        self.response = APPENDED

    def send(self, request: pb.AppendStreamRequest) -> None:
        self.frames.append(1 + len(request.further))
        for _ in range(self.frames[-1]):
            asyncio.get_running_loop().call_soon(self.on_response, self.response)
        asyncio.get_running_loop().call_soon(self.on_change)

    def end(self) -> None:
        self.ended = True
        self.on_change()


@pytest.fixture
def streams(monkeypatch: pytest.MonkeyPatch) -> list[stream.AppendStream]:
    opened = []

    def open_stream(*arguments):
        opened.append(stream.AppendStream(*arguments))
        return opened[-1]

    monkeypatch.setattr(appender, "AppendStream", open_stream)
    return opened


@pytest.fixture
def log(monkeypatch: pytest.MonkeyPatch) -> appender.Appender:
    async def find_leader(cluster: Cluster, log: str) -> Found:
        return Found("node:1", True, pb.GetHeadResponse())

    monkeypatch.setattr(appender, "find_leader", find_leader)
    monkeypatch.setattr(stream, "DuplexStream", FakeCall)
    monkeypatch.setattr(stream.AppendStream, "check", lambda _: None)
    # The periodic check would hide a lost wakeup.
    monkeypatch.setattr(appender, "_CHECK_INTERVAL", 2 * TIMEOUT)
    return appender.Appender(Cluster("node:1", None, None, TIMEOUT, False), LogState("default"))


def test_concurrent_callers_share_frames(log, streams) -> None:
    async def main() -> None:
        for _ in range(3):
            await asyncio.gather(*(log.append(pb.Append(), None) for _ in range(5)))
        assert streams[0].call.frames == [5, 5, 5]

    asyncio.run(main())


@pytest.mark.parametrize(("state", "old_frames"), [("ended", [1]), ("leaving", [1]), ("rejecting", [1, 1])])
def test_sequential_caller_moves_to_a_new_stream(log, streams, state: str, old_frames: list[int]) -> None:
    async def main() -> None:
        await log.append(pb.Append(), None)
        [old] = streams
        old.call.ended, old.leaving, old.call.response = state == "ended", state == "leaving", UNAVAILABLE

        assert await log.append(pb.Append(), None) == APPENDED
        assert [one.call.frames for one in streams] == [old_frames, [1]]

    asyncio.run(main())


def test_waiting_conditional_append_does_not_reach_a_log_that_is_accepted_meanwhile(log, streams) -> None:
    async def main() -> None:
        log._log.forget()
        log._log.learn(bytes([1] * 16), 0)
        appends = [log.append(pb.Append(conditions=given), None, bytes(16)) for given in ([{}], [])]
        conditional, plain = await asyncio.gather(*appends, return_exceptions=True)
        assert (type(conditional), plain, streams[0].call.frames) == (LogIdentityMismatchError, APPENDED, [1])

    asyncio.run(main())
