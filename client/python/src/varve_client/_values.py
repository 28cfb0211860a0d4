"""Validates and converts the values that many messages share. Nodes check their own limits."""

from datetime import datetime, timedelta, timezone

from ._errors import invalid
from ._protocol import pb

_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)


def integer(field: str, value: object, low: int = 0, high: int = 2**63 - 1) -> int:
    if not isinstance(value, int) or isinstance(value, bool) or not low <= value <= high:
        raise invalid(field, f"must be an int from {low} to {high}, but is {value!r}")
    return value


def flag(field: str, value: object) -> bool:
    if not isinstance(value, bool):
        raise invalid(field, f"must be True or False, but is {value!r}")
    return value


def seconds(field: str, value: object) -> float:
    if not isinstance(value, int | float) or not 0 < value <= 86_400:
        raise invalid(field, f"must be a number of seconds, above 0 and up to a day, but is {value!r}")
    return value


def text(field: str, value: object) -> str:
    """Protobuf would accept None and bytes."""
    if not isinstance(value, str):
        raise invalid(field, f"must be a str, but is {type(value).__name__}")
    if not value.isascii():
        try:
            value.encode()
        except UnicodeEncodeError:
            raise invalid(field, "must be valid Unicode, but has a lone surrogate") from None
    return value


def non_empty(field: str, value: str) -> str:
    if not text(field, value):
        raise invalid(field, "must not be empty")
    return value


def shortened(error: str) -> str:
    """An error's text to store. Nodes keep 400 bytes."""
    return error[:400].encode(errors="replace").decode()


def at_most_one(**arguments: object) -> None:
    given = [name for name, value in arguments.items() if value is not None]
    if len(given) > 1:
        raise invalid(given[1], f"cannot be combined with {given[0]}")


def to_duration(field: str, value: object) -> pb.Duration:
    if not isinstance(value, timedelta) or value < timedelta():
        raise invalid(field, f"must be a timedelta that is not negative, but is {value!r}")
    return pb.Duration(seconds=value.days * 86_400 + value.seconds, nanos=value.microseconds * 1000)


def to_timestamp(field: str, value: object) -> pb.Timestamp:
    if not isinstance(value, datetime) or value.utcoffset() is None:
        raise invalid(field, f"must be a datetime with a time zone, but is {value!r}")
    since = value - _EPOCH
    return pb.Timestamp(seconds=since.days * 86_400 + since.seconds, nanos=since.microseconds * 1000)


def from_duration(duration: pb.Duration) -> float:
    return duration.seconds + duration.nanos / 1e9


def from_timestamp(timestamp: pb.Timestamp) -> datetime:
    return _EPOCH + timedelta(0, timestamp.seconds, timestamp.nanos // 1000)
