"""Reads and adds top-level strings in the JSON metadata of events."""

import json
from typing import Any

from ._protocol import pb

# The log's default limit.
_MAX_METADATA_BYTES = 16 << 10
# Leaves space within the log's 4 MiB for framing, conditions and 4,096 traceparents.
_MAX_CONTENT_BYTES = 3 << 20


def is_large(append: pb.Append) -> bool:
    """Whether it is too close to the log's limit for optional metadata."""
    return sum(map(_content_bytes, append.events)) > _MAX_CONTENT_BYTES


def add_member(event: pb.NewEvent, name: str, value: str) -> None:
    """Adds it, unless the metadata has it, is full, or is not an object."""
    metadata = event.metadata or b"{}"
    members = parse_object(metadata)
    if members is None or name in members:
        return
    # Spliced in, because rewriting could change numbers, escapes and spacing.
    member = (b"," if members else b"") + f'"{name}":{json.dumps(value, ensure_ascii=False)}'.encode()
    if len(metadata) + len(member) <= _MAX_METADATA_BYTES:
        end = metadata.rindex(b"}")
        event.metadata = metadata[:end] + member + metadata[end:]


def read_member(metadata: bytes, name: str) -> str:
    """Returns "" if it is absent or not a string."""
    value = (parse_object(metadata) or {}).get(name)
    return value if isinstance(value, str) else ""


def parse_object(metadata: bytes) -> dict[str, Any] | None:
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
