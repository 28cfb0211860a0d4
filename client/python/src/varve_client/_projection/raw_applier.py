"""Passes raw events to one handler. A failing event holds up its log."""

import contextlib
from collections.abc import Callable, Iterable
from functools import partial
from hashlib import sha256
from typing import Any, cast
from uuid import UUID

from .._errors import invalid
from .._events import Event
from .._filters import Filter, to_filter
from .._protocol import pb
from .._transport.cluster import Cluster, logger
from .applier import Applier, Batch, Call, Options, Watchdog
from .checkpoints import FILTER_ROWS


class RawApplier(Applier):
    tables = "the table of CHECKPOINT_DDL"

    def __init__(
        self,
        cluster: Cluster,
        options: Options,
        filter: Filter | None,
        handler: Callable[[Event, Any, str], object],
        on_fields_erased: Callable[[Event, Any, str], object] | None,
    ) -> None:
        message = pb.Filter() if filter is None else to_filter(filter)
        if message.HasField("with_fields"):
            advice = "select the event types, and test the value in the handler"
            raise invalid("filter", f"a projection cannot filter by a field index: {advice}")
        if not callable(handler):
            raise invalid("handler", "must be callable")
        super().__init__(cluster, f"the projection {options.name}", options, filter)
        self._handler, self._on_fields_erased, self._digest = handler, on_fields_erased, _digest(message)

    def share_name_with(self, other: Applier) -> None:
        if not isinstance(other, RawApplier) or _code(other._handler) != _code(self._handler):
            problem = "in one database, each gets only some events: rename one"
            self._cluster.warn_once(f"two projections are named {self.name}; {problem}")

    async def open(self, watchdog: Watchdog) -> None:
        with watchdog():
            await self.checkpoints.check_transactions()
        # The application's table may not accept the row.
        with watchdog(), contextlib.suppress(Exception):
            if not await self.checkpoints.record_filter(self._digest):
                logger.warning(
                    "%s has run with another filter, so its tables lack the earlier events that only this filter"
                    " selects; rebuild under a new name, or accept that with: %s",
                    self.description,
                    f"DELETE FROM varve_log_checkpoint WHERE projection = '{FILTER_ROWS}' AND log = '{self.name}'",
                )

    async def apply(self, batch: Batch) -> int:
        async def work(connection: Any, stored: int) -> int:
            # Otherwise the database has lost transactions, or another instance is ahead.
            if not batch.after <= stored < batch.to:
                return stored
            for event in batch.events:
                if event.position > stored:
                    await self._handle(event, connection, batch.log)
            if batch.events:
                await self._warn_if_ended(connection)
            return batch.to

        return await self.checkpoints.advance(batch.log.name, cast(UUID, batch.log.identity), work)

    def _call_for(self, event: Event, is_changed: bool = False) -> Call | None:
        handler = self._on_fields_erased if is_changed else self._handler
        return partial(handler, event) if handler is not None else None

    def _replaces_any(self) -> bool:
        return self._on_fields_erased is not None

    def _lacks_replacer(self, event: Event) -> bool:
        return not self._replaces_any()


def _code(handler: object) -> object:
    return getattr(handler, "__code__", type(handler))


def _digest(filter: pb.Filter) -> str:
    """The order of lists does not matter. The TypeScript client computes the same digest."""

    def of_text(text: str) -> str:
        return sha256(text.encode()).hexdigest()[:32]

    def of_set(values: Iterable[str]) -> str:
        return of_text("".join(sorted(set(map(of_text, values)))))

    broad = filter.prefixed.of if filter.HasField("prefixed") else filter.broad
    items = [
        "".join(
            [
                *map(of_text, (one.source, one.source_type, one.stream_type, one.stream_id)),
                of_set(one.types),
                of_set(one.tags),
            ]
        )
        for one in (*filter.any_of, *broad.any_of)
    ]
    return of_text("".join(map(of_set, (items, broad.except_types, filter.prefixed.source_prefixes))))
