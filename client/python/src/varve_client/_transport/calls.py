"""Single gRPC calls to one node."""

import asyncio
from collections.abc import AsyncIterator, Callable
from typing import Any, Generic, Protocol

import grpc

from .._clock import monotonic, to_grpc_timeout
from .._errors import UnavailableError, VarveError
from .._protocol.rpc import Method, Request, Response
from .channels import Channels
from .failure import from_status
from .node_watch import NodeWatch
from .nodes import Nodes


class CallOwner(Protocol):
    """What a call needs from the client that makes it."""

    nodes: Nodes
    channels: Channels
    watch: NodeWatch
    headers: list[tuple[str, str]]
    calls: set["Call[Any]"]

    def check_usable(self) -> None: ...

    def learn(self, address: str, headers: dict[str, Any]) -> str | None: ...


class Call(Generic[Response]):
    """Learns from a call's headers, and ends it for a reason."""

    def __init__(
        self, owner: CallOwner, address: str, kind: str, method: Method[Request, Response], request: Any, **options: Any
    ) -> None:
        owner.check_usable()
        self.address = address
        #: The leader and the optional features that the response headers name.
        self.leader: str | None = None
        self.features: list[str] | None = None
        self.ended = False
        #: Why the call ended; None if the node ended it normally.
        self.failure: VarveError | None = None
        self._owner = owner
        self._channel, self._began = owner.channels.take(address), monotonic()
        start = getattr(self._channel.grpc, kind)(
            method.path, method.request.SerializeToString, method.response.FromString
        )
        self._call = start(request, metadata=owner.headers, **options)
        owner.calls.add(self)

    def end(self, failure: VarveError | None = None) -> None:
        if not self.ended:
            self.ended, self.failure = True, failure
            self._call.cancel()
            self._owner.channels.release(self._channel, self._began)
            self._owner.calls.discard(self)

    async def _next(self, response: Any) -> Response | None:
        """Returns the next response, or None once the call has ended."""
        try:
            if self.features is None:
                headers = dict(tuple(await self._call.initial_metadata() or ()))
                self.leader = self._owner.learn(self.address, headers)
                self.features = headers.get("varve-features", "").replace(" ", "").split(",")
            message: Response = await response()
            self._channel.heard_at = monotonic()
            if message is not grpc.aio.EOF:
                return message
            self.end()
        except grpc.RpcError as status:
            trailers = dict(tuple(status.trailing_metadata() or ()))
            self.leader = self._owner.learn(self.address, trailers) or self.leader
            self.end(from_status(self._owner.nodes.name_of(self.address), status, trailers))
        except asyncio.CancelledError:
            # gRPC also raises this for a call that `end` has cancelled.
            if not self.ended:
                self.end(UnavailableError(f"the call to {self.address} was cancelled"))
                raise
        return None


class UnaryCall(Call[Response]):
    def __init__(
        self, owner: CallOwner, address: str, method: Method[Request, Response], request: Request, timeout: float
    ) -> None:
        super().__init__(owner, address, "unary_unary", method, request, timeout=to_grpc_timeout(timeout))

    async def response(self) -> Response:
        message = await self._next(lambda: self._call)
        self.end()
        if message is None:
            raise self.failure or UnavailableError(f"{self.address} sent no response")
        return message


class ServerStream(Call[Response]):
    """Responses are fetched as they are taken, so that a slow reader slows the node."""

    def __init__(self, owner: CallOwner, address: str, method: Method[Request, Response], request: Request) -> None:
        super().__init__(owner, address, "unary_stream", method, request)
        self._reading: asyncio.Task[Response | None] | None = None
        owner.watch.add(self.end, address)

    def end(self, failure: VarveError | None = None) -> None:
        super().end(failure)
        self._owner.watch.remove(self.end)

    async def wait(self, timeout: float) -> bool:
        """Whether a response arrives, or the call ends, in time."""
        self._reading = self._reading or asyncio.create_task(self._next(self._call.read))
        done, _ = await asyncio.wait([self._reading], timeout=timeout)
        return bool(done)

    async def receive(self, timeout: float) -> Response | None:
        """Returns the next response, or None if the node has ended the call normally."""
        if not await self.wait(timeout):
            raise UnavailableError(f"{self.address} is silent")
        reading, self._reading = self._reading, None
        message = reading.result() if reading and not reading.cancelled() else None
        if message is None and (self.failure or not self.ended):
            raise self.failure or UnavailableError(f"the call to {self.address} was cancelled")
        return message


class DuplexStream(Call[Response], Generic[Request, Response]):
    """Passes each response to a callback, which ends the call by raising a `VarveError`."""

    def __init__(
        self,
        owner: CallOwner,
        address: str,
        method: Method[Request, Response],
        on_response: Callable[[Response], None],
        on_change: Callable[[], None],
    ) -> None:
        self._requests: asyncio.Queue[Request | None] = asyncio.Queue()
        super().__init__(owner, address, "stream_stream", method, self._outgoing())
        self._on_change = on_change
        self._reader = asyncio.create_task(self._read(on_response))
        self._reader.add_done_callback(lambda _: self.end(UnavailableError(f"the call to {address} was cancelled")))

    def send(self, request: Request) -> None:
        self._requests.put_nowait(request)

    def half_close(self) -> None:
        self._requests.put_nowait(None)

    def end(self, failure: VarveError | None = None) -> None:
        super().end(failure)
        self.half_close()
        self._on_change()

    async def _outgoing(self) -> AsyncIterator[Request]:
        while (request := await self._requests.get()) is not None:
            yield request

    async def _read(self, on_response: Callable[[Response], None]) -> None:
        while (message := await self._next(self._call.read)) is not None and not self.ended:
            try:
                on_response(message)
            except VarveError as failure:
                self.end(failure)
            self._on_change()
