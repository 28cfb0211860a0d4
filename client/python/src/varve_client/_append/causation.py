"""Writes `causationId` and `correlationId`. They depend only on the cause, so a retry is the same append."""

import re
from copy import deepcopy
from dataclasses import dataclass

from .._events import Event
from .._metadata import add_member, is_large, read_member
from .._protocol import pb

# The longest value that an index lists.
_MAX_ID_BYTES = 512


@dataclass(slots=True)
class Reaction:
    """What deduplicates a reaction, with its cause."""

    message: pb.Reaction
    cause: Event
    cause_log: str


def with_causation(append: pb.Append, reaction: Reaction) -> pb.Append:
    """Adds the ids to each event that can take them, also those of timers."""
    causation_id = reaction.cause.id or f"{reaction.cause_log}@{reaction.cause.position}"
    # A device may have written it.
    own = read_member(reaction.cause.metadata, "correlationId")
    usable = re.fullmatch(r"[^\x00\ud800-\udfff]+", own) and len(own.encode()) <= _MAX_ID_BYTES
    caused = deepcopy(append)
    for event in caused.events:
        if not (event.HasField("share") or event.timer.cancel):
            add_member(event, "causationId", causation_id)
            add_member(event, "correlationId", own if usable else causation_id)
    return append if is_large(caused) else caused
