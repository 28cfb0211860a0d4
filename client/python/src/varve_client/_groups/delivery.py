"""The deliveries that a consumer keeps open at the leader, across its streams."""

import asyncio
import threading
from collections.abc import Callable

from .._clock import monotonic
from .._protocol import pb
from .._values import shortened


class Delivery:
    """From its arrival until its final answer is confirmed. Times are by `monotonic`."""

    def __init__(self, message: pb.Delivery, send: Callable[["Delivery", pb.Answer], None]) -> None:
        self.message = message
        self.number: int = message.number
        #: Identifies its source among all groups and logs.
        self.source = (message.group_id, message.log, message.events[0].source)
        #: When the node's ack timeout last restarted.
        self.renewed_at = monotonic()
        #: When the client's timeout last restarted: for the current event's handler, or for the wait for its source.
        self.timed_from = self.renewed_at
        #: The longest ack timeout since handling began.
        self.timeout = 0.0
        self.handled = 0
        #: The node confirms these before the final answer.
        self.unconfirmed_renewals = 0
        self.final_answer: pb.Answer | None = None
        self.cancelled = threading.Event()
        self.task: asyncio.Task[None] | None = None
        self._send = send

    def claim(self) -> pb.Claim:
        versions = [event.version if event.source else event.position for event in self.message.events]
        return pb.Claim(delivery=self.number, log=self.message.log, versions=versions)

    def cancel(self) -> None:
        if not self.cancelled.is_set():
            self.cancelled.set()
            if self.task:
                self.task.cancel()

    def renew(self) -> None:
        self.renewed_at = monotonic()
        self.unconfirmed_renewals += 1
        self._send(self, pb.Answer(delivery=self.number, verdict=pb.VERDICT_MORE_TIME))

    def resume(self) -> None:
        """Continues on a new stream, whose node has kept the delivery."""
        self.renewed_at, self.unconfirmed_renewals = monotonic(), 0
        if self.final_answer:
            self._send(self, self.final_answer)

    def finish(self) -> None:
        """Acknowledges the handled events, and hands back the others."""
        if self.handled == len(self.message.events):
            self._answer(pb.Answer(verdict=pb.VERDICT_ACKNOWLEDGE))
        else:
            self._answer(pb.Answer(verdict=pb.VERDICT_HAND_BACK, handled=self.handled))

    def refuse(self, error: str) -> None:
        """Fails the current event, unless its handler was cancelled: that is not the event's fault."""
        if self.cancelled.is_set():
            self.finish()
        else:
            self._answer(pb.Answer(verdict=pb.VERDICT_REFUSE, handled=self.handled, error=shortened(error)))

    def defer(self, reason: str) -> None:
        """Leaves the current event to a consumer that knows it."""
        self._answer(pb.Answer(verdict=pb.VERDICT_DEFER, handled=self.handled, error=shortened(reason)))

    def _answer(self, answer: pb.Answer) -> None:
        if not self.final_answer:
            answer.delivery = self.number
            self.final_answer = answer
            self._send(self, self.final_answer)
