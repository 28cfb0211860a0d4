"""Writes or reads the events that GeneratedValuesTest has declared, and prints the result as a line of JSON."""

import dataclasses
import json
import sys
from decimal import Decimal
from pathlib import Path
from uuid import uuid4

import pydantic

from varve_client import NewEvent, VarveError
from varve_client._model.pending_events import as_recorded

making = False


def generated(value):
    """A default that gives the value only while an event's object is made, so a reader needs it stored."""
    return lambda: value if making else str(uuid4())


def comparable(value):
    """Unlike `==`, it tells 19.9 from 19.90, and 1 from 1.0."""
    if dataclasses.is_dataclass(value) or isinstance(value, pydantic.BaseModel):
        return type(value), comparable(vars(value))
    if isinstance(value, dict):
        return {key: comparable(one) for key, one in value.items()}
    if isinstance(value, list | frozenset):
        return type(value)(map(comparable, value))
    return type(value), value.as_tuple() if isinstance(value, Decimal) else value


def make(factory):
    global making
    making = True
    try:
        return factory()
    finally:
        making = False


def write(factory):
    try:
        return {"payload": as_recorded("event", NewEvent.of("s", make(factory))).data.decode(), "refusal": ""}
    except VarveError as error:
        return {"payload": "", "refusal": str(error)}


def read(kind, expected, payload):
    try:
        value = as_recorded("event", NewEvent("s", kind.__name__, payload.encode())).decode(kind)
    except VarveError as error:
        return str(error)
    return "" if comparable(value) == comparable(expected) else f"{value!r} instead of {expected!r}"


def exchange(cases):
    if sys.argv[1] == "write":
        print(json.dumps([write(written) for _, written, _ in cases]))
    else:
        payloads = json.loads(Path(sys.argv[2]).read_text())
        pairs = zip(cases, payloads, strict=True)
        print(json.dumps([read(kind, make(expected), payload) for (kind, _, expected), payload in pairs]))
