"""Checks whether a type that was skipped can get a handler without a rebuild."""

from collections.abc import Callable, Mapping, Sequence

from .._errors import LogNotFoundError, VarveError
from .._filters import Filter
from .._log import AsyncLog
from .._protocol import pb
from .._transport.failure import RETRIABLE
from .checkpoints import Checkpoint


async def find_passed(
    logs: Callable[[str], AsyncLog], checkpoints: Mapping[str, Checkpoint], sources: Sequence[str], types: Sequence[str]
) -> str | None:
    """Returns why checkpoints may have passed an event of these types, or None if they have not."""
    for name, checkpoint in checkpoints.items():
        try:
            if checkpoint.position > 0 and (passed := await _find_in(logs(name), checkpoint, sources, types)):
                return passed
        except LogNotFoundError:
            pass  # A rebuild would not have the events of a dropped log either.
        except VarveError as error:
            if isinstance(error, RETRIABLE):
                raise
            return f"the log {name} cannot be checked: {error}"
    return None


async def _find_in(log: AsyncLog, checkpoint: Checkpoint, sources: Sequence[str], types: Sequence[str]) -> str | None:
    for name in types:
        filter = Filter(types=[name], source_prefixes=sources) if sources else Filter(types=[name])
        request = pb.ReadRequest(from_position=checkpoint.position, backward=True, limit=1, tell_missing=True)
        for event in await log._read(None, filter, request, None).all():
            if event.is_missing:
                return f"expired events of the log {log.name} may have had the type '{name}'"
            return f"it has skipped a '{name}' at position {event.position} of the log {log.name}"
    return None if log.identity == checkpoint.identity else f"the log {log.name} was restored or replaced"
