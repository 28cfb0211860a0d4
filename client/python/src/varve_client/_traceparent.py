"""Reads and writes `traceparent` in event metadata.

The written bytes must stay the same across releases and clients: the log compares a retry with its first attempt.
"""

import json
import re
from typing import Any

from ._errors import invalid
from ._protocol import pb
from ._values import text

# The log's default limit.
_MAX_METADATA_BYTES = 16 << 10
# Leaves space within the log's 4 MiB for framing, conditions and 4,096 traceparents.
_MAX_CONTENT_BYTES = 3 << 20


def inject_traceparent(append: pb.Append, traceparent: str) -> None:
    """Adds it to each event that can take one."""
    if not re.fullmatch("00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}", text("append_id.traceparent", traceparent)):
        raise invalid("append_id.traceparent", f"must be 00-TRACE-SPAN-FLAGS in lowercase hex, but is {traceparent!r}")
    if sum(map(_content_bytes, append.events)) > _MAX_CONTENT_BYTES:
        return
    for event in append.events:
        metadata = event.metadata or b"{}"
        members = _parse_object(metadata)
        if event.HasField("share") or members is None or "traceparent" in members:
            continue
        # Spliced in, because rewriting could change numbers, escapes and spacing.
        member = (b"," if members else b"") + f'"traceparent":"{traceparent}"'.encode()
        if len(metadata) + len(member) <= _MAX_METADATA_BYTES:
            end = metadata.rindex(b"}")
            event.metadata = metadata[:end] + member + metadata[end:]


def read_traceparent(metadata: bytes) -> str:
    """Returns it unvalidated; empty if there is none."""
    traceparent = (_parse_object(metadata) or {}).get("traceparent")
    return traceparent if isinstance(traceparent, str) else ""


def _parse_object(metadata: bytes) -> dict[str, Any] | None:
    try:
        # `int` rejects NaN and Infinity, which are not JSON.
        parsed = json.loads(metadata.decode(), parse_constant=int)
    except (ValueError, RecursionError):
        return None
    return parsed if isinstance(parsed, dict) else None


def _content_bytes(event: pb.NewEvent) -> int:
    names = [event.source, event.type, event.source_type, event.stream_type, event.stream_id, event.key]
    names += [event.content_type, event.id, *event.tags]
    return len("".join(names).encode()) + len(event.data) + len(event.metadata)
