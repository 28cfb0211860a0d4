"""The conditions of appends, and their failure."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TypeAlias

from . import _errors
from ._errors import VarveError, invalid
from ._filters import Filter, to_filter
from ._protocol import pb
from ._values import integer, text


@dataclass(frozen=True)
class ExpectedVersion:
    """Holds if the `source` has exactly this `version`; 0 means that it has no event."""

    source: str
    version: int


@dataclass(frozen=True)
class SourceExists:
    """Holds if the `source` has any event."""

    source: str


@dataclass(frozen=True)
class Scope:
    """A concurrency scope: holds if no event that matches `filter` has committed after the position `after`."""

    filter: Filter
    after: int


Condition: TypeAlias = ExpectedVersion | SourceExists | Scope


@dataclass(frozen=True)
class FailedCondition:
    """A condition that did not hold."""

    condition: Condition
    #: For a condition on a source, its version.
    found_version: int
    #: The position of the newest conflicting event; 0 if there is none.
    position: int


class ConflictError(VarveError):
    """Conditions did not hold, and nothing was appended."""

    code = "CONFLICT"
    failed: Sequence[FailedCondition] = ()


# Pickles of earlier releases name it in that module, which cannot import this one.
vars(_errors)["ConflictError"] = ConflictError


def write_condition(condition: Condition, message: pb.Condition) -> None:
    match condition:
        case ExpectedVersion(source, version):
            expected = message.expected_version
            expected.source, expected.exactly = text("source", source), integer("version", version)
        case SourceExists(source):
            expected = message.expected_version
            expected.source, expected.existence = text("source", source), pb.EXISTENCE_MUST_EXIST
        case Scope(filter, after):
            message.concurrency_scope.filter.CopyFrom(to_filter(filter))
            message.concurrency_scope.after = integer("after", after)
        case _:
            raise invalid(
                "conditions", f"must be ExpectedVersion, SourceExists or Scope, but has {type(condition).__name__}"
            )


def conflict(failed: Sequence[FailedCondition]) -> ConflictError:
    error = ConflictError("; ".join(map(_describe, failed)))
    error.failed = failed
    return error


def _describe(failed: FailedCondition) -> str:
    match failed.condition:
        case ExpectedVersion(source, version):
            return f"{source} is at version {failed.found_version}, not {version}"
        case SourceExists(source):
            return f"{source} has no event"
        case Scope(_, after):
            return f"the event at position {failed.position} matches the scope after position {after}"
