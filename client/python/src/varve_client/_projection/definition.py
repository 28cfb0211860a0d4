"""The checked arguments of `read_model`."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .._events import ErasureNotice, Event
from .._model.typed_handlers import TypedHandlers
from .transactions import Transactions


@dataclass(frozen=True, kw_only=True)
class Definition:
    name: str
    transactions: Transactions
    handlers: TypedHandlers
    generation: int
    park: bool
    idempotent: bool
    adopt_checkpoints: bool
    on_reset: Callable[[Any], object] | None
    on_erased: Callable[[ErasureNotice, Any, str], object] | None
    on_missing: Callable[[Event, Any, str], object] | None
    #: Its only log, unless it has a `log_prefix`.
    log: str
    log_prefix: str | None

    @property
    def description(self) -> str:
        return f"the read model {self.name}"

    def covers(self, log: str) -> bool:
        return log == self.log if self.log_prefix is None else log.startswith(self.log_prefix)
