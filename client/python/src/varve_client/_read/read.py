"""A read, whichever nodes serve it."""

from collections.abc import AsyncGenerator

from .._errors import FailedPreconditionError, OutOfRangeError, VarveError
from .._events import MISSING, Event, from_recorded
from .._protocol import pb, rpc
from .._streams import AsyncStream, LastPage
from .._transport.calls import ServerStream
from .._transport.cluster import Cluster, Retries
from .._transport.failure import RETRIABLE
from .._transport.log_state import LogState
from .batches import ReadBatches


def may_resume(error: VarveError, reached: int, log: LogState) -> bool:
    """A node that lacks a position which another has shown is only lagging."""
    return isinstance(error, RETRIABLE) or (isinstance(error, OutOfRangeError) and 0 < reached <= (log.head or 0))


def check_order(previous: int, event: Event, step: int, whole_log: bool) -> None:
    distance = (event.position - previous) * step
    if distance < 1 or (distance > 1 and whole_log and event.type != MISSING):
        raise VarveError(f"the node sent position {event.position} after {previous}")


class Read:
    """Ends at the head that its first response names."""

    def __init__(
        self,
        cluster: Cluster,
        batches: ReadBatches,
        log: LogState,
        request: pb.ReadRequest,
        timeout: float | None,
        at_leader: bool = False,
    ) -> None:
        """With `at_leader`, even a local read goes to the leader."""
        self._at_leader = at_leader or not request.consistency.local
        #: The head at which the read is served, once a node has responded.
        self.head: int | None = None
        #: The log's counts of erased and expired events, if the first response has them.
        self.removals: pb.RemovalCounts | None = None
        self._cluster, self._batches, self._log = cluster, batches, log
        self._timeout = cluster.timeout(timeout)
        # Requests what has not been received yet.
        self._rest = request
        self._step = -1 if request.backward else 1
        self._reached = 0
        self._complete = False

    async def all(self) -> list[Event]:
        events = []
        async for page in self.pages():
            events += page
        return events

    async def pages(self) -> AsyncGenerator[list[Event], None]:
        retries = Retries(self._cluster, self._timeout)
        self._rest.log_identity = self._log.identity
        if answer := await self._batches.first_page(self._rest, retries.begin(), self._at_leader):
            self._complete = not answer.more
            yield self._accept(answer.events)
            retries.restart()
        while not self._complete:
            self._rest.log_identity = self._log.identity
            stream = ServerStream(self._cluster, self._cluster.nodes.choose(self._at_leader), rpc.Read, self._rest)
            try:
                while not self._complete and (response := await stream.receive(retries.begin())) is not None:
                    if "read-batch" in (stream.features or ()):
                        self._batches.supported.add(stream.address)
                    yield self._accept(response)
                    retries.restart()
                return
            except VarveError as error:
                if not may_resume(error, self._reached, self._log):
                    raise
                stream.end()
                await retries.pause(stream.address, error)
            finally:
                stream.end()

    def _accept(self, response: pb.ReadResponse) -> list[Event]:
        """Returns the events that belong to the read, and moves the point to resume from past them."""
        rest, selector = self._rest, self._rest.WhichOneof("selector")
        self._log.learn(response.log_identity, response.head)
        if self.head is None and response.HasField("removals"):
            # A copy, because a part of a message keeps all of its events in memory.
            self.removals = pb.RemovalCounts.FromString(response.removals.SerializeToString())
        head = self._pin(response.head) if self.head is None else self.head
        events = list(map(from_recorded, response.events))
        if response.head > head:
            # A node that takes over may have a newer head. A gap may begin before the old one.
            events = [event for event in events if event.position <= head or (event.is_missing and self._step > 0)]
        for event in events:
            if self._reached:
                check_order(self._reached, event, self._step, selector is None)
            self._reached = event.position
        if response.looked_at and selector != "source":
            self._reached = response.looked_at
        if self._reached:
            self._complete |= self._reached <= 1 if rest.backward else self._reached >= head
        if events and selector == "source":
            rest.from_version = max(0, events[-1].version + self._step)
            self._complete |= rest.from_version == 0
        elif self._reached and selector != "source":
            rest.from_position = self._reached + self._step
        if rest.limit:
            rest.limit -= len(events)
            self._complete |= rest.limit == 0
        return LastPage(events) if self._complete else events

    def _pin(self, head: int) -> int:
        """A node that takes over must have as much as the first one had."""
        rest = self._rest
        self.head = rest.consistency.at_least = head
        start = rest.WhichOneof("start")
        if rest.backward and (start is None or (start == "from_position" and rest.from_position > head)):
            rest.from_position = head
        self._complete |= head == 0
        return head


class AsyncReadStream(AsyncStream[Event]):
    """The events of a read."""

    def __init__(self, read: Read) -> None:
        super().__init__(read.pages())
        self._read = read

    @property
    def head(self) -> int:
        """The log's head at which the read is served. Raises `FailedPreconditionError` until the iteration has begun.

        After reading all events without a `limit`, pass it to a `Scope`, or subscribe after it.
        """
        if self._read.head is None:
            raise FailedPreconditionError("a read has no head until it is iterated")
        return self._read.head
