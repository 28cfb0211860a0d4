"""The client of the Varve event store: `Client` blocks, and `AsyncClient` is for asyncio."""

from ._append.types import Appended, ShareCheck
from ._append_id import AppendId
from ._blocking.api import Client, Consumer, Context, Decision, Group, Indexes, Log, Logs, ReadModel
from ._blocking.wrappers import ReadStream, Stream
from ._client import AsyncClient
from ._conditions import Condition, ConflictError, ExpectedVersion, FailedCondition, Scope, SourceExists
from ._decision import AsyncDecision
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
    NewerEventError,
    OutcomeUnknownError,
    OutOfRangeError,
    OverloadedError,
    PermissionDeniedError,
    Rejection,
    SchemaViolation,
    ScopeTooWideError,
    StorageFullError,
    UnauthenticatedError,
    UnavailableError,
    UnimplementedError,
    VarveError,
)
from ._event_types import event_type
from ._events import ErasureNotice, Event, FieldErasureNotice, NewEvent, PendingTimer, Timer
from ._field_erasure.steps import FieldErasureReport
from ._field_erasure.subject_search import FieldErasureProgress
from ._filters import Filter
from ._groups.consumer import AsyncConsumer
from ._groups.context import AsyncContext, Refusal
from ._groups.groups import AsyncGroup, FailedSource, GroupStatus
from ._indexes import AsyncIndexes, Index, IndexField, IndexStatus
from ._log import AsyncLog
from ._logs import AsyncLogs, LogChanges, LogInfo
from ._model.aggregate import Aggregate
from ._model.tags import EventTag
from ._personal import Personal
from ._projection.read_model import AsyncReadModel
from ._projection.tables import READ_MODEL_DDL, ParkedSource
from ._read.read import AsyncReadStream
from ._shares import Share, ShareAccess
from ._streams import AsyncStream
from ._tracing import Tracing
from ._transport.channels import Tls

__all__ = [
    "Aggregate",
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
    "AsyncReadModel",
    "AsyncReadStream",
    "AsyncStream",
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
    "EventTag",
    "EventsGoneError",
    "ExpectedVersion",
    "FailedCondition",
    "FailedPreconditionError",
    "FailedSource",
    "FateUnknownError",
    "FieldErasureNotice",
    "FieldErasureProgress",
    "FieldErasureReport",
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
    "NewerEventError",
    "OutOfRangeError",
    "OutcomeUnknownError",
    "OverloadedError",
    "ParkedSource",
    "PendingTimer",
    "PermissionDeniedError",
    "Personal",
    "READ_MODEL_DDL",
    "ReadModel",
    "ReadStream",
    "Refusal",
    "Rejection",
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
    "event_type",
]
