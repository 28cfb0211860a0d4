"""The points at which a client traces its work."""

from collections.abc import Callable, Coroutine
from contextlib import AbstractContextManager, nullcontext
from typing import Any, TypeVar

from ._events import Event

T = TypeVar("T")


class Tracing:
    """Traces nothing. Pass a client its subclass `varve_client.opentelemetry.OpenTelemetryTracing`."""

    def traceparent(self) -> str | None:
        """Returns the active W3C `traceparent`; None outside a trace."""
        return None

    def project(self, name: str, event: Event) -> AbstractContextManager[object]:
        """Runs a subscriber's `with` block in the trace of the `event`, if any. `name` labels the span."""
        return nullcontext()

    def _process(self, group: str, event: Event, log: str, attempt: int) -> AbstractContextManager[object]:
        return nullcontext()

    def _append(self, log: str, events: int, work: Callable[[], Coroutine[Any, Any, T]]) -> Coroutine[Any, Any, T]:
        return work()

    def _decide(self, work: Callable[[], Coroutine[Any, Any, T]]) -> Coroutine[Any, Any, T]:
        return work()

    def _bind(self, function: Callable[[], T]) -> Callable[[], T]:
        """Carries the active span to the thread that calls the function."""
        return function
