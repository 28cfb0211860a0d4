"""A log in memory that real clients call, on a simulated clock. Each call takes effect between two random delays."""

import asyncio
import random
import selectors
from collections import Counter
from types import SimpleNamespace

from varve_client import AsyncClient
from varve_client._append.types import to_append
from varve_client._events import ERASED, NOTICE
from varve_client._protocol import pb

IDENTITY = bytes([1] * 16)
STORED = "source type data tags metadata key".split()


class _SkippingSelector(selectors.SelectSelector):
    now = 0.0

    def select(self, timeout=None):
        assert timeout is not None, "deadlock"
        self.now += timeout
        return []


def simulate(coroutine):
    """Runs a coroutine on a clock that jumps to the next timer."""
    selector = _SkippingSelector()
    loop = asyncio.SelectorEventLoop(selector)
    loop.time = lambda: selector.now
    try:
        return loop.run_until_complete(coroutine)
    finally:
        for task in (left := asyncio.all_tasks(loop)):
            task.cancel()
        if left:
            loop.run_until_complete(asyncio.gather(*left, return_exceptions=True))
        loop.close()


def now():
    return asyncio.get_running_loop().time()


class SimulatedLog:
    def __init__(self, seed=0):
        self.events, self.calls = [], Counter()
        self._chance, self._versions, self._erased = random.Random(seed), Counter(), 0
        # For the jitter of backoffs.
        random.seed(seed)

    def client(self, **settings):
        client = AsyncClient("127.0.0.1:1", **settings)
        client._batches = SimpleNamespace(first_page=lambda request, *_: self._call("read", self._read, request))
        client._cluster.call = lambda method, request, *_, **__: self._call("query", self._query, request)
        in_order = asyncio.Lock()

        async def append(request, *_):
            async with in_order:
                await self._delay()
            self.calls["append"] += 1
            response = self._append(request)
            await self._delay()
            return response

        client._appender.append = append
        return client

    def add(self, *events):
        """Appends as another process does."""
        self._append(to_append(events, [], None))

    def erase(self, event):
        event.type, event.data, event.tags[:] = ERASED, b"", []
        self._erased += 1
        self._store(pb.NewEvent(source=event.source, type=NOTICE))

    async def _delay(self):
        await asyncio.sleep(self._chance.uniform(0.0001, 0.002))

    async def _call(self, kind, serve, request):
        await self._delay()
        self.calls[kind] += 1
        response = serve(request)
        await self._delay()
        return response

    def _store(self, event):
        self._versions[event.source] += 1
        stored = pb.RecordedEvent(**{name: getattr(event, name) for name in STORED})
        stored.position, stored.version = len(self.events) + 1, self._versions[event.source]
        stored.recorded.FromNanoseconds(stored.position * 10**9)
        self.events.append(stored)

    def _matching(self, filter):
        return [
            event
            for event in self.events
            if any(set(one.tags) <= set(event.tags) and event.type in (one.types or [event.type]) for one in filter)
        ]

    def _of(self, source):
        return [event for event in self.events if event.source == source]

    def _read(self, request):
        events = self._of(request.source) if request.source else self._matching(request.filter.any_of)
        if request.backward:
            events = [event for event in reversed(events) if event.position <= request.from_position]
        else:
            events = [e for e in events if e.position >= request.from_position and e.version >= request.from_version]
        page = pb.ReadResponse(log_identity=IDENTITY, head=len(self.events), events=events[: request.limit or None])
        if not request.source:
            page.removals.erased = self._erased
        return pb.SmallAnswer(events=page)

    def _query(self, request):
        response = pb.GetSourceResponse(log_identity=IDENTITY, head=len(self.events))
        for last in self._of(getattr(request, "source", None))[-1:]:
            response.version, response.last_position = last.version, last.position
        return response

    def _holds(self, condition):
        if condition.HasField("expected_version"):
            return self._versions[condition.expected_version.source] == condition.expected_version.exactly
        scope = condition.concurrency_scope
        return all(event.position <= scope.after for event in self._matching(scope.filter.any_of))

    def _append(self, append):
        response = pb.AppendStreamResponse(log_identity=IDENTITY)
        for index, condition in enumerate(append.conditions):
            if not self._holds(condition):
                response.conflict.failed.add(index=index)
        if response.HasField("conflict"):
            return response
        response.appended.first_position = len(self.events) + 1
        for event in append.events:
            self._store(event)
        response.appended.last_position = len(self.events)
        for source in {event.source for event in append.events}:
            response.appended.versions.add(source=source, version=self._versions[source])
        return response
