"""The parked sources that a run last saw in its database, and when it retries each."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from .._clock import monotonic
from .tables import ParkedSource

_FIRST_DELAY, _MAX_DELAY = 1, 300


@dataclass
class _Retry:
    at: float = 0
    #: 0 until this run has seen the source fail.
    delay: float = 0


class ParkedSources:
    def __init__(self) -> None:
        self._by_log: dict[str, dict[str, tuple[ParkedSource, _Retry]]] = {}

    def all(self) -> list[ParkedSource]:
        """Safe in any thread."""
        return [parked for of_log in self._by_log.copy().values() for parked, _ in of_log.values()]

    def replace(self, rows: Iterable[ParkedSource], log: str | None = None) -> None:
        """Replaces those of one log, or of all. A source that is new to this run is due at once."""
        by_log: dict[str, dict[str, tuple[ParkedSource, _Retry]]] = {}
        for one in rows:
            by_log.setdefault(one.log, {})[one.source] = one, self._retry(one.log, one.source) or _Retry()
        if log is None:
            self._by_log = by_log
        elif by_log:
            self._by_log.update(by_log)
        else:
            self._by_log.pop(log, None)

    def due(self, selects: Callable[[str], object]) -> ParkedSource | None:
        """Returns a source that is due, in one of the selected logs."""
        now = monotonic()
        entries = (entry for of_log in self._by_log.values() for entry in of_log.values())
        return next((parked for parked, retry in entries if retry.at <= now and selects(parked.log)), None)

    def failed(self, log: str, source: str) -> bool:
        """Backs off, and returns whether this is the source's first failure in this run."""
        if not (retry := self._retry(log, source)):
            return False
        retry.delay = min(_MAX_DELAY, 2 * retry.delay or _FIRST_DELAY)
        retry.at = monotonic() + retry.delay
        return retry.delay == _FIRST_DELAY

    def retry_now(self, log: str, source: str) -> None:
        if retry := self._retry(log, source):
            retry.at = 0

    def _retry(self, log: str, source: str) -> _Retry | None:
        entry = self._by_log.get(log, {}).get(source)
        return entry[1] if entry else None
