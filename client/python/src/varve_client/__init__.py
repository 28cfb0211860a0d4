"""The client of the Varve event store: `Client` blocks, and `AsyncClient` is for asyncio."""

from ._append.types import Appended, ShareCheck
from ._append_id import AppendId
from ._blocking.api import Client, Consumer, Context, Decision, Group, Indexes, Log, Logs, Projection
from ._blocking.wrappers import ReadStream, Stream
from ._client import AsyncClient
from ._conditions import Condition, ConflictError, ExpectedVersion, FailedCondition, Scope, SourceExists
from ._decide import AsyncDecision
from ._erasure import ErasureReport
from ._errors import (
    AppendIdReusedError,
    ClientClosedError,
    DeadlineExceededError,
    EventsGoneError,
    FailedPreconditionError,
    FateUnknownError,
    GroupNotFoundError,
    InvalidArgumentError,
    LogIdentityMismatchError,
    LogMovedError,
    LogNotFoundError,
    OutcomeUnknownError,
    OutOfRangeError,
    OverloadedError,
    PermissionDeniedError,
    SchemaViolation,
    ScopeTooWideError,
    StorageFullError,
    UnauthenticatedError,
    UnavailableError,
    UnimplementedError,
    VarveError,
)
from ._events import ErasureNotice, Event, NewEvent, PendingTimer, Timer
from ._filters import Filter
from ._groups.consumer import AsyncConsumer
from ._groups.context import AsyncContext, Refusal
from ._groups.groups import AsyncGroup, FailedSource, GroupStatus
from ._indexes import AsyncIndexes, Index, IndexField, IndexStatus
from ._log import AsyncLog
from ._logs import AsyncLogs, LogChanges, LogInfo
from ._projection.checkpoints import CHECKPOINT_DDL
from ._projection.projection import AsyncProjection
from ._read.read import AsyncReadStream
from ._shares import Share, ShareAccess
from ._streams import AsyncStream
from ._tracing import Tracing
from ._transport.channels import Tls

__all__ = [
    "AppendId",
    "AppendIdReusedError",
    "Appended",
    "AsyncClient",
    "AsyncConsumer",
    "AsyncContext",
    "AsyncDecision",
    "AsyncGroup",
    "AsyncIndexes",
    "AsyncLog",
    "AsyncLogs",
    "AsyncProjection",
    "AsyncReadStream",
    "AsyncStream",
    "CHECKPOINT_DDL",
    "Client",
    "ClientClosedError",
    "Condition",
    "ConflictError",
    "Consumer",
    "Context",
    "DeadlineExceededError",
    "Decision",
    "ErasureNotice",
    "ErasureReport",
    "Event",
    "EventsGoneError",
    "ExpectedVersion",
    "FailedCondition",
    "FailedPreconditionError",
    "FailedSource",
    "FateUnknownError",
    "Filter",
    "Group",
    "GroupNotFoundError",
    "GroupStatus",
    "Index",
    "IndexField",
    "IndexStatus",
    "Indexes",
    "InvalidArgumentError",
    "Log",
    "LogChanges",
    "LogIdentityMismatchError",
    "LogInfo",
    "LogMovedError",
    "LogNotFoundError",
    "Logs",
    "NewEvent",
    "OutOfRangeError",
    "OutcomeUnknownError",
    "OverloadedError",
    "PendingTimer",
    "PermissionDeniedError",
    "Projection",
    "ReadStream",
    "Refusal",
    "SchemaViolation",
    "Scope",
    "ScopeTooWideError",
    "Share",
    "ShareAccess",
    "ShareCheck",
    "SourceExists",
    "StorageFullError",
    "Stream",
    "Timer",
    "Tls",
    "Tracing",
    "UnauthenticatedError",
    "UnavailableError",
    "UnimplementedError",
    "VarveError",
]
