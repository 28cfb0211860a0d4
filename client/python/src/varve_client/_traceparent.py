"""Reads and writes `traceparent` in event metadata.

The written bytes must stay the same across releases and clients: the log compares a retry with its first attempt.
"""

import re

from ._errors import invalid
from ._metadata import add_member, is_large, read_member
from ._protocol import pb
from ._values import text


def inject_traceparent(append: pb.Append, traceparent: str) -> None:
    """Adds it to each event that can take one."""
    if not re.fullmatch("00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}", text("append_id.traceparent", traceparent)):
        raise invalid("append_id.traceparent", f"must be 00-TRACE-SPAN-FLAGS in lowercase hex, but is {traceparent!r}")
    if is_large(append):
        return
    for event in append.events:
        if not (event.HasField("share") or event.timer.cancel):
            add_member(event, "traceparent", traceparent)


def read_traceparent(metadata: bytes) -> str:
    """Returns it unvalidated; empty if there is none."""
    return read_member(metadata, "traceparent")
