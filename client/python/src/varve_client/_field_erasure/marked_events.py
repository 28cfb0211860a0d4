"""Decides which fields and tags of an event belong to some subjects."""

from collections.abc import Iterable
from dataclasses import replace
from decimal import Decimal
from enum import Enum
from typing import Any, NamedTuple, TypeAlias
from uuid import UUID

from .._annotations import members
from .._collections import collection
from .._errors import FailedPreconditionError, invalid
from .._event_types import EventType, parse_payload
from .._events import Event
from .._json.classes import normalize
from .._json.encode import to_bytes
from .._model.known_events import KnownEvents
from .._personal import Mark
from .._values import non_empty
from .steps import Fields

Subject: TypeAlias = str | int | UUID | Enum
#: Where an event names a subject: a property, or None for its source.
Role: TypeAlias = str | None


class Match(NamedTuple):
    #: Where the event has its first subject among the wanted ones, and which that is.
    found_by: tuple[Role, str]
    fields: Fields


class MarkedEvents:
    def __init__(self, events: object, subjects: frozenset[str]) -> None:
        self.subjects = subjects
        known = KnownEvents("events", members(events), ()).by_name
        self._by_name = {name: declared for name, declared in known.items() if _marks_of(declared)}
        #: The newest generations of the types that have a personal field in any.
        self.types = list(dict.fromkeys(self._by_name.values()))
        if not self.types:
            raise invalid("events", "has no class with a personal field: annotate it with Personal")
        #: One of their fields, for the requests that have no event.
        self.any_field = Fields((pointer_to(_marks_of(self.types[0])[0].keys[0]),))

    def match(self, event: Event) -> Match | None:
        """Raises if it cannot tell whether the event has such fields, or if its class could not read it with nulls."""
        if not (declared := self._by_name.get(event.type)):
            return None
        generation = declared.check_generation(event)
        if not (own := next((one for one in declared.generations() if one.generation == generation), None)):
            raise _refusal(event, f"its generation {generation} is not declared")
        if not (marks := [mark for mark in own.marks if mark.subject_keys or event.source in self.subjects]):
            return None
        try:
            stored = parse_payload(event.data or b"{}")
        except ValueError:
            stored = None
        if not isinstance(stored, dict):
            raise _refusal(event, "it is not a JSON object, or repeats a property")
        matching = {mark: found_by for mark in marks if (found_by := self._find_subject(event, stored, mark))}
        if not matching:
            return None
        keys, names = [key for mark in matching for key in mark.keys], [mark.field for mark in matching]
        nulled = replace(event, data=to_bytes("data", stored | dict.fromkeys(stored.keys() & keys)))
        try:
            declared.decode(nulled)
        except Exception as error:  # An upcaster or a validator may raise anything.
            raise _refusal(event, f"with None in {', '.join(names)}, {error}") from error
        tag_names = dict.fromkeys(tag.name for field, tag in own.tags if field in names)
        return Match(next(iter(matching.values())), Fields(tuple(map(pointer_to, keys)), (), tuple(tag_names)))

    def _find_subject(self, event: Event, stored: dict[str, Any], mark: Mark) -> tuple[Role, str] | None:
        """As in a field index, 7, 7.0 and "7" are one id, and an array has several."""
        if not mark.subject_keys:
            return None, event.source
        # A subject in another spelling would otherwise be missed silently.
        wanted = set(map(normalize, mark.subject_keys))
        keys = [key for key in mark.subject_keys if key in stored] or [
            key for key in stored if normalize(key) in wanted
        ]
        for key in keys:
            for value in stored[key] if isinstance(stored[key], list) else [stored[key]]:
                if isinstance(value, bool | dict | list):
                    raise _refusal(event, f"its subject '{key}' is not a string or a number")
                if isinstance(value, Decimal) and value == value.to_integral_value():
                    value = f"{value.to_integral_value():f}"
                if value is not None and str(value) in self.subjects:
                    if key not in mark.subject_keys:
                        raise _refusal(event, f"its subject is spelled '{key}' in the payload")
                    return key, str(value)
        return None


def copy_subjects(given: Subject | Iterable[Subject]) -> frozenset[str]:
    ids = set()
    for one in [given] if isinstance(given, Subject) else collection("subjects", given, "ids"):
        value = one.value if isinstance(one, Enum) else one
        if isinstance(value, bool) or not isinstance(value, str | int | UUID):
            raise invalid("subjects", f"must be strs, ints, UUIDs or enums of those, but has a {type(one).__name__}")
        ids.add(non_empty("subjects", str(value)))
    if not ids:
        raise invalid("subjects", "must not be empty")
    return frozenset(ids)


def roles_of(declared: EventType) -> set[Role]:
    return {role for mark in _marks_of(declared) for role in mark.subject_keys or (None,)}


def pointer_to(key: str) -> str:
    return "/" + key.replace("~", "~0").replace("/", "~1")


def _marks_of(declared: EventType) -> list[Mark]:
    declared.check_marks()
    return [mark for one in declared.generations() for mark in one.marks]


def _refusal(event: Event, why: str) -> FailedPreconditionError:
    return FailedPreconditionError(
        f"cannot erase fields of the '{event.type}' of {event.source} at position {event.position}: {why};"
        " correct its class, or erase it by its position"
    )
