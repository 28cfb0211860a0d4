"""One stream of appends to one node."""

import asyncio
import contextlib
from collections import deque
from collections.abc import Callable

from .._clock import monotonic
from .._errors import UnavailableError, VarveError
from .._protocol import pb, rpc
from .._transport.calls import DuplexStream
from .._transport.cluster import Cluster
from .._transport.log_state import LogState, mismatch
from .leader_search import Found, find_leader
from .pending import PendingAppend

# A single larger append exceeds these limits alone.
_MAX_SENT, _MAX_SENT_BYTES = 1024, 16 << 20
_MAX_FRAME, _MAX_FRAME_BYTES = 256, 256 << 10

# A node that owes responses for so long may be partitioned, so the others are asked who leads.
_SILENCE = 1.5
# A node that has stepped down forwards appends silently, so the others are asked this often anyway.
_ASK_INTERVAL = 5
# A response that is so long overdue means that the node is broken.
_OVERDUE = 2
# A client of many logs holds streams only for those in use.
_IDLE = 5


class AppendStream:
    """Packs appends into frames, pairs them with their responses, and notices when to leave the node."""

    def __init__(
        self,
        cluster: Cluster,
        log: LogState,
        address: str,
        on_result: Callable[[PendingAppend, pb.AppendStreamResponse], None],
        on_change: Callable[[], None],
    ) -> None:
        #: The appends without a response, oldest first.
        self.sent: deque[PendingAppend] = deque()
        self.responded = False
        #: Whether to end the stream once all responses have arrived.
        self.leaving = False
        #: The leader to use without a search, in which its predecessor might respond first.
        self.successor: Found | None = None
        self._cluster, self._log, self._on_result = cluster, log, on_result
        self._sent_bytes = 0
        self._active_at = self._asked_at = monotonic()
        self._known_leader = cluster.nodes.leader
        self._asking: asyncio.Task[None] | None = None
        self.call = DuplexStream(cluster, address, rpc.AppendStream, self._receive, on_change)

    def send(self, queue: deque[PendingAppend], known_head: int, min_deadline: float) -> None:
        """Sends appends from the front of the queue, as far as the window allows."""
        now = monotonic()
        max_further = _MAX_FRAME - 1 if "frames" in (self.call.features or ()) else 0
        frames: list[pb.AppendStreamRequest] = []
        frame_bytes = 0
        while queue:
            if not self.sent:
                self._active_at = now
            elif len(self.sent) >= _MAX_SENT or self._sent_bytes + queue[0].size > _MAX_SENT_BYTES:
                break
            pending = queue.popleft()
            # The application has accepted a restored log meanwhile, in which the same versions are other events.
            if self._log.differs(pending.log_identity) and pending.append.conditions:
                pending.fail(mismatch(pending.log_identity, self._log.identity))
            if pending.result.done():
                continue
            self.sent.append(pending)
            self._sent_bytes += pending.size
            frame_bytes += pending.size
            if frames and len(frames[-1].further) < max_further and frame_bytes <= _MAX_FRAME_BYTES:
                entry: pb.FurtherAppend | pb.AppendStreamRequest = frames[-1].further.add()
            else:
                frames.append(entry := pb.AppendStreamRequest(log=self._log.name, log_identity=self._log.identity))
                frame_bytes = pending.size
            entry.timeout_millis = pending.attempt(known_head, now, min_deadline)
            entry.append.CopyFrom(pending.append)
        for frame in frames:
            self.call.send(frame)

    def check(self) -> None:
        now = monotonic()
        if self.sent and now - self.sent[0].response_due >= _OVERDUE:
            self.call.end(UnavailableError(f"{self.call.address} does not respond to appends"))
        elif not self.sent and now - self._active_at >= _IDLE:
            self.leaving = True
        elif not self._asking and (
            now - self._asked_at >= (_SILENCE / 6 if self._is_silent() else _ASK_INTERVAL)
            or self._cluster.nodes.leader != self._known_leader
        ):
            self._asking = asyncio.create_task(self._ask_others())

    def close(self) -> None:
        self.call.end()
        if self._asking:
            self._asking.cancel()

    def _is_silent(self) -> bool:
        return bool(self.sent) and monotonic() - self._active_at >= _SILENCE

    async def _ask_others(self) -> None:
        # If no other node responds, the stream stays where it is.
        with contextlib.suppress(VarveError):
            other = await find_leader(self._cluster, self._log.name, avoid=self.call.address)
            if other.leads:
                self.successor, self.leaving = other, True
                if self._is_silent():
                    self.call.end(UnavailableError(f"{self.call.address} is silent while {other.address} leads"))
        self._asking, self._asked_at, self._known_leader = None, monotonic(), self._cluster.nodes.leader

    def _receive(self, frame: pb.AppendStreamResponse) -> None:
        self._active_at = monotonic()
        self.responded = True
        for response in (frame, *frame.further):
            if not self.sent:
                raise UnavailableError(f"{self.call.address} sent more responses than there were appends")
            pending = self.sent.popleft()
            self._sent_bytes -= pending.size
            self._on_result(pending, response)
