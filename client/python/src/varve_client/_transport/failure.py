"""Converts gRPC statuses to exceptions, and decides which are worth another attempt."""

from typing import Any

from .._errors import (
    DeadlineExceededError,
    EventsGoneError,
    InvalidArgumentError,
    LogMovedError,
    OutcomeUnknownError,
    OverloadedError,
    SchemaViolation,
    UnavailableError,
    VarveError,
)
from .._protocol import pb
from .._values import from_duration

RETRIABLE = (UnavailableError, OverloadedError, OutcomeUnknownError, DeadlineExceededError)

_CODE_NAMES = {number: name.removeprefix("ERROR_CODE_") for name, number in pb.ErrorCode.items()}
_BY_CODE = {kind.code: kind for kind in VarveError.__subclasses__() if kind.__module__ == VarveError.__module__}
_BY_CODE["EVENTS_MISSING"] = EventsGoneError

# A broken connection can show as any other status.
_BY_STATUS = {name: _BY_CODE[name] for name in ("UNIMPLEMENTED", "PERMISSION_DENIED", "UNAUTHENTICATED")}
_BY_STATUS |= {"INVALID_ARGUMENT": InvalidArgumentError, "RESOURCE_EXHAUSTED": OverloadedError}


def from_detail(detail: pb.Error) -> VarveError:
    names = (_CODE_NAMES.get(detail.precise_code), _CODE_NAMES.get(detail.code))
    kind = next((_BY_CODE[name] for name in names if name in _BY_CODE), VarveError)
    hint = ": pass tell_missing, or on_missing to a read model" if kind is EventsGoneError else ""
    error = kind(detail.message + hint)
    error.field, error.retry_after = detail.field, from_duration(detail.retry_after)
    if isinstance(error, LogMovedError):
        error.moved_to = detail.moved_to
    if isinstance(error, InvalidArgumentError) and detail.HasField("violation"):
        error.violation = SchemaViolation(detail.violation.pointer, detail.violation.rule, detail.violation.detail)
    return error


def from_status(node: str, status: Any, trailers: dict[str, Any]) -> VarveError:
    for detail in pb.Status.FromString(trailers.get("grpc-status-details-bin", b"")).details:
        if detail.type_url.endswith("/varve.v1.Error"):
            return from_detail(pb.Error.FromString(detail.value))
    name, details = status.code().name, status.details() or ""
    hint = "; if the node uses TLS, check the argument tls" if "failed to connect" in details else ""
    if "refused" in details:
        hint = ""
    elif name == "UNIMPLEMENTED" and "404" in details:
        hint = "; this is an HTTP server such as a gateway: use a node's client address"
    elif "empty address list" in details or "Failed to create secure" in details:
        hint = "; check that tls.key belongs to tls.certificate"
    return _BY_STATUS.get(name, UnavailableError)(f"{node}: {name}: {details}{hint}")
