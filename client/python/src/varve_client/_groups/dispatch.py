"""Passes each event to the application's handler for it, and reports failures."""

import asyncio
import contextlib
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

from .._errors import Rejection, deferral_in, with_causes
from .._events import Event, FieldErasureNotice, from_recorded
from .._log import AsyncLog
from .._protocol import pb
from .._read.field_notices import FieldNotices
from .._tracing import Tracing
from .._transport.cluster import logger
from .._waiting import run_handler
from .context import AsyncContext, Refusal
from .delivery import Delivery


@dataclass
class Dispatch:
    group: str
    tracing: Tracing
    logs: Callable[[str], AsyncLog]
    handler: Callable[[Event, AsyncContext], object]
    on_erased: Callable[[Any, AsyncContext], object] | None
    on_missing: Callable[[Event, AsyncContext], object] | None
    on_fields_erased: Callable[[Event, AsyncContext], object] | None
    #: Whether the consumer handles an event, but has no `on_fields_erased` for it; by default, if it has none at all.
    lacks_replacer: Callable[[Event], bool] | None = None
    _warned: set[str] = field(default_factory=set)

    def __post_init__(self) -> None:
        #: Its filter is the group's, as the leader has last named it.
        self.field_notices = FieldNotices(f"a consumer of the group {self.group}", pb.Filter())

    async def handle_next(self, delivery: Delivery) -> None:
        """Counts the delivery's current event as handled or refuses it, unless the handler is cancelled."""
        event = from_recorded(delivery.message.events[delivery.handled])
        context = AsyncContext(self.logs, delivery, event)
        try:
            with self.tracing._process(self.group, event, context.log, context.attempt):
                # A retry would only be rejected again.
                with contextlib.suppress(Rejection):
                    await run_handler(self._call(event, context))
                if context._reactions.count:
                    raise RuntimeError("the handler returned before its reaction had finished; await it")
            if not delivery.cancelled.is_set():
                delivery.handled += 1
        except (asyncio.CancelledError, KeyboardInterrupt, GeneratorExit):
            raise
        except BaseException as error:
            self._failed(delivery, context, error)
        finally:
            context._returned = True

    def _failed(self, delivery: Delivery, context: AsyncContext, error: BaseException) -> None:
        if not delivery.cancelled.is_set() and (newer := deferral_in(error)):
            needed = f"a consumer that knows generation {newer.generation} of {newer.type}"
            delivery.defer(f"needs {needed}")
            remedy = "if none is coming, add the type to events or ignore"
            self.logs(context.log)._cluster.warn_once(f"the group {self.group} leaves events to {needed}; {remedy}")
            return
        if not delivery.cancelled.is_set() and not isinstance(error, Refusal):
            logger.warning("%s failed in attempt %d", self.describe(delivery), context.attempt, exc_info=error)
        delivery.refuse(str(error) if isinstance(error, Refusal) else with_causes(error))

    def describe(self, delivery: Delivery) -> str:
        event = delivery.message.events[min(delivery.handled, len(delivery.message.events) - 1)]
        log = delivery.message.log or "default"
        return f"the handler of the group {self.group} for version {event.version} of {event.source} in the log {log}"

    def _call(self, event: Event, context: AsyncContext) -> object:
        if field_notice := event.field_erasure_notice:
            return self._replace_copies(field_notice, context)
        if notice := event.erasure_notice:
            if self.on_erased:
                return self.on_erased(notice, context)
            self._warn_once("on_erased", event)
        elif event.is_missing:
            if self.on_missing:
                return self.on_missing(event, context)
            self._warn_once("on_missing", event)
        return self.handler(event, context)

    async def _replace_copies(self, notice: FieldErasureNotice, context: AsyncContext) -> None:
        notices, read = self.field_notices, self.logs(context.log)._read_source
        if not self.on_fields_erased:
            return await notices.warn_if_handled(notice, read, self.lacks_replacer or (lambda _: True))
        async for page in notices.changed(notice, read):
            for event in page:
                if context.cancelled.is_set():
                    return
                # Each changed event has an ack timeout of its own.
                context.more_time()
                if self.lacks_replacer and self.lacks_replacer(event):
                    notices.warn(notice)
                    continue
                with contextlib.suppress(Rejection):
                    await run_handler(self.on_fields_erased(event, context))

    def _warn_once(self, argument: str, event: Event) -> None:
        if argument not in self._warned:
            self._warned.add(argument)
            logger.warning(
                "a consumer of %s has no %s, so its handler gets %s events", self.group, argument, event.type
            )
