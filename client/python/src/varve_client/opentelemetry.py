"""Tracing with OpenTelemetry. No other module may import the optional `opentelemetry-api`."""

from collections.abc import Callable, Coroutine, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from typing import Any, TypeVar

from opentelemetry.context import Context, attach, detach, get_current
from opentelemetry.trace import Span, SpanKind, StatusCode, TracerProvider, get_current_span, get_tracer
from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

from ._append.types import Appended
from ._conditions import ConflictError
from ._errors import VarveError
from ._events import Event
from ._traceparent import read_traceparent
from ._tracing import Tracing

__all__ = ["OpenTelemetryTracing"]

T = TypeVar("T")

_LOG = "messaging.destination.name"
_OUTCOME = "varve.outcome"
# The application's propagators could use another format, or store baggage in the log.
_W3C = TraceContextTextMapPropagator()


class OpenTelemetryTracing(Tracing):
    """A client's `tracing`. Its spans carry no payloads, sources, keys, tags or error messages. Thread-safe.

    Without a `provider`, it uses the global one.
    """

    def __init__(self, provider: TracerProvider | None = None) -> None:
        self._tracer = get_tracer("varve-client", tracer_provider=provider)

    def traceparent(self) -> str | None:
        carrier: dict[str, str] = {}
        _W3C.inject(carrier)
        return carrier.get("traceparent")

    def project(self, name: str, event: Event) -> AbstractContextManager[object]:
        if not _has_trace(parent := _context_of(event)):
            return nullcontext()
        return self._span(f"project {name}", parent, SpanKind.CONSUMER, _handling("project", event))

    def _process(self, group: str, event: Event, log: str, attempt: int) -> AbstractContextManager[object]:
        attributes = _handling("process", event)
        attributes |= {_LOG: log, "messaging.consumer.group.name": group, "varve.attempt": attempt}
        return self._span(f"process {group}", _context_of(event), SpanKind.CONSUMER, attributes)

    def _append(self, log: str, events: int, work: Callable[[], Coroutine[Any, Any, T]]) -> Coroutine[Any, Any, T]:
        if not _has_trace(parent := get_current()):
            return work()
        attributes = _messaging("append", "send") | {_LOG: log, "messaging.batch.message_count": events}
        return _with_outcome(self._span("append", parent, SpanKind.PRODUCER, attributes), work)

    def _decide(self, work: Callable[[], Coroutine[Any, Any, T]]) -> Coroutine[Any, Any, T]:
        return _with_outcome(self._span("decide", get_current(), SpanKind.INTERNAL, {}), work)

    def _bind(self, function: Callable[[], T]) -> Callable[[], T]:
        context = get_current()

        def bound() -> T:
            token = attach(context)
            try:
                return function()
            finally:
                detach(token)

        return bound

    @contextmanager
    def _span(self, name: str, parent: Context, kind: SpanKind, attributes: dict[str, Any]) -> Iterator[Span]:
        # Only an error's type is recorded, because its message can quote payloads.
        with self._tracer.start_as_current_span(
            name, parent, kind, attributes, record_exception=False, set_status_on_exception=False
        ) as span:
            try:
                yield span
            except BaseException as error:
                if isinstance(error, ConflictError) and kind != SpanKind.CONSUMER:
                    span.set_attribute(_OUTCOME, "conflict")
                else:
                    error_type = error.code if isinstance(error, VarveError) else type(error).__name__
                    span.set_attribute("error.type", error_type)
                    span.set_status(StatusCode.ERROR)
                raise


async def _with_outcome(scope: AbstractContextManager[Span], work: Callable[[], Coroutine[Any, Any, T]]) -> T:
    with scope as span:
        result = await work()
        if isinstance(result, Appended):
            span.set_attribute(_OUTCOME, "replayed" if result.replayed or result.done_before else "appended")
        return result


def _context_of(event: Event) -> Context:
    return _W3C.extract({"traceparent": read_traceparent(event.metadata)}, Context())


def _has_trace(context: Context) -> bool:
    return get_current_span(context).get_span_context().is_valid


def _messaging(name: str, type: str) -> dict[str, Any]:
    return {"messaging.system": "varve", "messaging.operation.name": name, "messaging.operation.type": type}


def _handling(name: str, event: Event) -> dict[str, Any]:
    return _messaging(name, "process") | {"messaging.message.id": str(event.position), "varve.event.type": event.type}
