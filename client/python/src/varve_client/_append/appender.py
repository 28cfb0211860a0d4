"""Sends the appends of one log to the leader, in order, and retries them under their ids."""

import asyncio
import contextlib
from collections import deque

from .._clock import monotonic
from .._errors import (
    ClientClosedError,
    FateUnknownError,
    LogIdentityMismatchError,
    OverloadedError,
    UnavailableError,
    VarveError,
    invalid,
)
from .._protocol import pb
from .._transport.cluster import Cluster
from .._transport.failure import RETRIABLE, from_detail
from .._transport.log_state import LogState
from .._waiting import Backoff, Wakeup
from .leader_search import Found, find_leader
from .pending import PendingAppend
from .stream import AppendStream

# A larger request would break the stream instead of being rejected by the log's limits.
_MAX_APPEND_BYTES = 12 << 20
_CHECK_INTERVAL = 0.25
# Limits how long after its caller's deadline a node may still start an append.
_MAX_EXTENSION = 10


class Appender:
    """While an append waits to be resent, nothing newer is sent. Without work, it holds no stream or task."""

    def __init__(self, cluster: Cluster, log: LogState) -> None:
        #: The results that callers are waiting for.
        self.open: set[asyncio.Future[pb.AppendStreamResponse]] = set()
        self.task: asyncio.Task[None] | None = None
        self._cluster, self._log = cluster, log
        self._queue: deque[PendingAppend] = deque()
        # Rejected appends, which go to the front of the queue once all others have their responses.
        self._rejected: list[PendingAppend] = []
        self._connect_failure: VarveError | None = None
        self._successor: Found | None = None
        self._saw_unknown = False
        # No attempt times out before this time.
        self._min_deadline = 0.0
        self._backoff = Backoff()
        self._wakeup = Wakeup()

    async def append(
        self, append: pb.Append, timeout: float | None, log_identity: bytes = b""
    ) -> pb.AppendStreamResponse:
        """Returns the response, which is appended or a conflict. The conditions were made for `log_identity`."""
        self._cluster.check_usable()
        if self._cluster.draining:
            raise ClientClosedError("the client is closed")
        timeout = self._cluster.timeout(timeout)
        pending = PendingAppend(append, monotonic() + timeout, log_identity)
        if pending.size > _MAX_APPEND_BYTES:
            raise invalid("append.events", f"has {pending.size} bytes, and no node takes more than {_MAX_APPEND_BYTES}")
        self._queue.append(pending)
        self.open.add(pending.result)
        timer = asyncio.get_running_loop().call_later(timeout, lambda: pending.expire(self._connect_failure))
        self._start()
        self._wakeup.set()
        try:
            return await pending.result
        finally:
            timer.cancel()
            self.open.discard(pending.result)

    def _start(self) -> None:
        """Also replaces a task that the application has cancelled, if a caller still waits."""
        if self.task is None or self.task.done():
            self._requeue()
            if self._queue:
                self.task = asyncio.create_task(self._run())
                self.task.add_done_callback(self._on_end)

    def _on_end(self, task: asyncio.Task[None]) -> None:
        if task.cancelled():
            self._start()

    async def _run(self) -> None:
        while self._queue:
            try:
                await self._use(await self._find_node())
            except VarveError as error:
                if _is_transient(error):
                    self._connect_failure = error
                    await asyncio.sleep(self._backoff.next(error.retry_after))
                else:
                    for pending in (*self._rejected, *self._queue):
                        pending.fail(error)
            self._requeue()
        self._successor = self._connect_failure = None

    async def _find_node(self) -> str:
        found, self._successor = self._successor or await find_leader(self._cluster, self._log.name), None
        # Another log must reject the appends itself: if it was restored from this one, it knows which have committed.
        if self._log.head is None or not self._log.differs(found.head.log_identity):
            self._log.learn(found.head.log_identity, found.head.head)
        return found.address

    async def _use(self, address: str) -> None:
        """Returns if the stream was left normally, and raises if it broke."""
        stream = AppendStream(self._cluster, self._log, address, self._on_result, self._wakeup.set)
        self._connect_failure, self._saw_unknown = None, False
        with contextlib.closing(stream):
            try:
                await self._feed(stream)
            finally:
                self._successor = stream.successor
                self._rejected.extend(stream.sent)
                if self._saw_unknown or stream.call.ended:
                    self._extend_timeouts()

    def _extend_timeouts(self) -> None:
        """Gives all attempts until the backlog's last deadline.

        The client leaves a stream once an append has timed out in flight. The oldest append of a backlog always has
        almost no time left, and would end each new stream in turn.
        """
        last = max((one.deadline for one in (*self._rejected, *self._queue)), default=0.0)
        self._min_deadline = min(max(self._min_deadline, last), monotonic() + _MAX_EXTENSION)

    async def _feed(self, stream: AppendStream) -> None:
        while not stream.call.ended:
            if not self._rejected and not stream.leaving and self._log.head is not None:
                stream.send(self._queue, self._log.head, self._min_deadline)
            elif not stream.sent:
                failures = [one.last_failure for one in self._rejected if one.last_failure]
                self._requeue()
                if failures:
                    await asyncio.sleep(self._backoff.next(max(one.retry_after for one in failures)))
                if stream.leaving or not failures or not all(isinstance(one, OverloadedError) for one in failures):
                    return
                continue
            await self._wakeup.wait(_CHECK_INTERVAL)
            stream.check()
        failure = stream.call.failure or UnavailableError(f"{stream.call.address} ended the stream")
        for pending in stream.sent:
            # A node that rejects the whole call, as for a wrong token, has read no append.
            if stream.responded or _is_transient(failure) or self._cluster.closed:
                pending.last_failure = failure
            else:
                pending.rejected(failure)
        self._cluster.blame(stream.call.address, failure)
        raise failure

    def _requeue(self) -> None:
        self._queue = deque(one for one in (*self._rejected, *self._queue) if not one.result.done())
        self._rejected = []

    def _on_result(self, pending: PendingAppend, response: pb.AppendStreamResponse) -> None:
        outcome = response.WhichOneof("outcome")
        if outcome == "error":
            error = from_detail(response.error)
            pending.rejected(error)
            self._saw_unknown |= error.code == "OUTCOME_UNKNOWN"
            # The client was idle while others appended a whole deduplication window. A new stream has a newer head.
            if isinstance(error, RETRIABLE) or (isinstance(error, FateUnknownError) and pending.drop_id()):
                self._rejected.append(pending)
            else:
                pending.fail(error)
            return
        self._backoff.reset()
        try:
            # A node replays a result of another log only if its own was restored from that one.
            if not (self._log.differs(response.log_identity) and response.appended.replayed):
                self._log.learn(response.log_identity, response.appended.last_position)
        except LogIdentityMismatchError as mismatch:
            pending.fail(mismatch)
        if outcome is None:
            pending.fail(VarveError("the node's response has no outcome"))
        if not pending.result.done():
            pending.result.set_result(response)


def _is_transient(error: VarveError) -> bool:
    """One node's internal error need not be the next one's."""
    return isinstance(error, RETRIABLE) or error.code == "INTERNAL"
