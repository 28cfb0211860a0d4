"""Decides when deliveries are handled: within the concurrency, one per source, and for a limited time."""

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

from .._clock import monotonic
from .._transport.cluster import logger
from .delivery import Delivery

# The sources with a running handler, shared by all consumers and threads of the process.
_held: dict[object, Delivery] = {}


class HandlerPool:
    def __init__(
        self,
        concurrency: int,
        handle: Callable[[Delivery], Coroutine[Any, Any, None]],
        describe: Callable[[Delivery], str],
        on_change: Callable[[], None],
    ) -> None:
        self.concurrency = concurrency
        self.waiting: list[Delivery] = []
        #: The deliveries that occupy a slot.
        self.running: set[Delivery] = set()
        #: Those that have lost their slots but still run, and so hold their sources.
        self.abandoned: set[Delivery] = set()
        self._handle, self._describe, self._on_change = handle, describe, on_change

    def demand(self) -> int:
        """How many more deliveries could start at once."""
        return self.concurrency - len(self.running) - sum(one.source not in _held for one in self.waiting)

    def start(self) -> None:
        waiting, self.waiting = self.waiting, []
        for delivery in waiting:
            if len(self.running) < self.concurrency and _held.setdefault(delivery.source, delivery) is delivery:
                self._run(delivery)
            else:
                self.waiting.append(delivery)

    def hand_back(self, everything: bool) -> None:
        """Hands back the waiting deliveries that are cancelled, or all."""
        for delivery in self.waiting:
            if everything or delivery.cancelled.is_set():
                delivery.finish()
        self.waiting = [delivery for delivery in self.waiting if not delivery.final_answer]

    def check_timeouts(self, timeout: float) -> None:
        now = monotonic()
        for delivery in self.waiting:
            if now - delivery.timed_from >= timeout and delivery.source in _held:
                delivery.refuse("an earlier handler of this source is still running")
        for delivery in list(self.running):
            # An update of the group does not shorten a running handler's time.
            delivery.timeout = max(delivery.timeout, timeout)
            if now - delivery.timed_from >= delivery.timeout:
                logger.warning("%s timed out; call more_time(), or raise ack_timeout", self._describe(delivery))
                delivery.refuse(f"the handler did not finish within {delivery.timeout * 1000:.0f} ms")
                self.abandon(delivery)

    def cancel_running(self) -> None:
        for delivery in self.running:
            delivery.cancel()

    def abandon(self, delivery: Delivery) -> None:
        """Cancels a running handler, and stops waiting for it."""
        delivery.cancel()
        delivery.finish()
        self.running.remove(delivery)
        self.abandoned.add(delivery)

    def _run(self, delivery: Delivery) -> None:
        def done(_: object) -> None:
            del _held[delivery.source]
            self.running.discard(delivery)
            self.abandoned.discard(delivery)
            delivery.finish()
            self._on_change()

        self.running.add(delivery)
        delivery.timed_from = monotonic()
        delivery.task = asyncio.create_task(self._handle(delivery))
        delivery.task.add_done_callback(done)
