"""Durations in ISO 8601."""

import re
from datetime import timedelta
from decimal import Decimal

# Java signs each part, and pydantic the whole. pydantic's year has 365 days.
_FORM = re.compile(r"(-?)P(?=.)(?:(\d+)Y)?(?:(-?\d+)D)?(?:T(?=.)(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?\d+(?:\.\d+)?)S)?)?")
_SECONDS = (365 * 86_400, 86_400, 3600, 60, 1)


def write_duration(value: timedelta) -> str:
    minutes, rest = divmod(abs(value), timedelta(minutes=1))
    seconds = f"{rest.seconds}.{rest.microseconds:06}".rstrip("0").rstrip(".")
    parts = zip((minutes // 60, minutes % 60, seconds), "HMS", strict=True)
    written = "".join(f"{count}{unit}" for count, unit in parts if str(count) != "0")
    return f"{'-' if value < timedelta() else ''}PT{written or '0S'}"


def parse_duration(text: str) -> timedelta:
    """Drops nanoseconds."""
    if not (match := _FORM.fullmatch(text)):
        raise ValueError("not a duration")
    sign, *counts = match.groups("0")
    total = sum(int(Decimal(count).scaleb(6)) * unit for count, unit in zip(counts, _SECONDS, strict=True))
    return timedelta(microseconds=-total if sign else total)
