"""The handle of one log."""

from collections.abc import Coroutine, Iterable
from typing import Any, TypeVar

from ._append.types import Appended
from ._append_id import AppendId
from ._decide import decide
from ._deciding import current_decision
from ._decision import AsyncDecider, AsyncDecision
from ._erasure import ErasureReport, erase
from ._filters import Filter
from ._log_base import APPENDS_APART, LogBase
from ._model.aggregate import Aggregate
from ._protocol import pb
from ._values import text

S = TypeVar("S")


class AsyncLog(LogBase):
    """One log. Calls raise `VarveError`.

    A `timeout` is in seconds, and covers all retries. In `decide`, `erase` and streams, it applies to each step.
    """

    async def decide(
        self,
        decider: AsyncDecider,
        *,
        attempts: int = 20,
        append_id: AppendId | None = None,
        timeout: float | None = None,
    ) -> Appended | None:
        """Appends what the `decider` returns, if nothing that its decision has loaded or read has changed.

        After a conflict it runs again, so it must have no other effect. Returns None if it returns nothing, and raises
        what it raises. If `append_id` has committed, returns that result. After `attempts` runs that all conflict, it
        raises `ConflictError`. Once this client's deciders conflict on a state, they take turns at it. The timeout
        applies to each read, append and wait for a turn.
        """
        self._warn_if_deciding("decide", APPENDS_APART)
        return await decide(self, decider, attempts, append_id, None, timeout)

    def load(
        self, aggregate: Aggregate[S], what: str | Filter, *, timeout: float | None = None
    ) -> Coroutine[Any, Any, S]:
        """Returns the current state of an `aggregate`, for `what`: a source, or a filter such as an `EventTag`'s.

        It reads only the events that the client's cache lacks. In a decider of this log, it is `decision.load`.
        """

        async def load() -> S:
            return (await self._pinned()._load(aggregate, what, timeout)).state()

        decision: AsyncDecision | None = current_decision()
        if decision and decision._log._state.origin is self._state:
            return decision.load(aggregate, what)
        self._warn_if_deciding("load")
        return load()

    async def erase(
        self,
        *,
        source: str | None = None,
        prefix: str | None = None,
        filter: Filter | None = None,
        positions: Iterable[int] | None = None,
        reason: str,
        by: str = "",
        dry_run: bool = False,
        timeout: float | None = None,
    ) -> ErasureReport:
        """Destroys the content of the selected events, of their keys' older events, and of the timers that hold one.

        Pass one of `source`, `prefix`, `filter` and `positions`. The `reason` and `by` stay in the log, so they must
        not contain personal data. It works in atomic steps of 4,096 events; after a failure, call it again. Needs the
        rights `erase` and `read`. The timeout applies to each step. With `dry_run`, it only counts.
        """
        request = pb.EraseRequest(reason=text("reason", reason), by=text("by", by), dry_run=dry_run)
        return await erase(self, request, source, prefix, filter, positions, timeout)
