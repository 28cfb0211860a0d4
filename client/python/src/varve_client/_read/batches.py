"""Combines concurrent small reads into one call, which is several times cheaper than a call each."""

import asyncio

from .._errors import VarveError
from .._protocol import Message, pb, rpc
from .._transport.calls import UnaryCall
from .._transport.cluster import Cluster
from .._transport.failure import RETRIABLE

# A node answers no more reads with a filter per batch.
_MAX_READS = 32
_MAX_CALLS = 2


class ReadBatches:
    def __init__(self, cluster: Cluster) -> None:
        #: The nodes that have announced the feature.
        self.supported: set[str] = set()
        self._cluster = cluster
        self._waiting: list[tuple[Message, float, asyncio.Future[Message | None]]] = []
        self._senders: set[asyncio.Task[None]] = set()

    async def first_page(self, request: Message, timeout: float) -> Message | None:
        """Returns the answer, or None if the read needs a call of its own, which also reports its errors."""
        self._cluster.check_usable()
        if self._cluster.nodes.any() not in self.supported:
            return None
        loop = asyncio.get_running_loop()
        answer: asyncio.Future[Message | None] = loop.create_future()
        self._waiting.append((request, timeout, answer))
        if len(self._senders) < _MAX_CALLS and len(self._waiting) % _MAX_READS == 1:
            self._start_sender()
        timer = loop.call_later(timeout, _settle, answer, None)
        try:
            return await answer
        finally:
            timer.cancel()

    def _start_sender(self) -> None:
        sender = asyncio.create_task(self._send())
        self._senders.add(sender)
        sender.add_done_callback(self._on_sent)

    def _on_sent(self, sender: asyncio.Task[None]) -> None:
        self._senders.discard(sender)
        if self._waiting and not sender.cancelled():
            self._start_sender()

    async def _send(self) -> None:
        batch, self._waiting = self._waiting[:_MAX_READS], self._waiting[_MAX_READS:]
        if not batch:
            return
        request = pb.ReadBatchRequest(reads=[{"events": read, "first_page": True} for read, _, _ in batch])
        address = self._cluster.nodes.any()
        try:
            call = UnaryCall(self._cluster, address, rpc.ReadBatch, request, max(timeout for _, timeout, _ in batch))
            for (_, _, future), answer in zip(batch, (await call.response()).answers, strict=False):
                _settle(future, answer if answer.HasField("events") else None)
        except VarveError as error:
            self.supported.discard(address)
            if isinstance(error, RETRIABLE):
                self._cluster.blame(address, error)
        finally:
            for _, _, future in batch:
                _settle(future, None)


def _settle(future: asyncio.Future[Message | None], answer: Message | None) -> None:
    if not future.done():
        future.set_result(answer)
