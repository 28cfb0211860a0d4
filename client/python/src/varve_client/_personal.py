"""Marks personal fields, and checks those marks."""

from collections.abc import Iterable
from dataclasses import dataclass
from types import NoneType
from typing import Any, get_type_hints, is_typeddict

from ._annotations import field_metadata, members
from ._errors import invalid
from ._json.classes import fields_of, has_fields, reads_by_name
from ._values import non_empty


@dataclass(frozen=True)
class Personal:
    """Marks a field that `erase_fields` sets to None, as in `name: Annotated[str | None, Personal(of="payee")]`.

    It must be a top-level field of an event class, and allow None.
    """

    #: The field with the id of the person that the value is about; by default, that id is the event's source.
    of: str | None = None

    def __post_init__(self) -> None:
        if self.of is not None:
            non_empty("of", self.of)


@dataclass(frozen=True)
class Mark:
    field: str
    #: The properties in which it may be stored.
    keys: tuple[str, ...]
    #: Those of its subject's field; none for the source.
    subject_keys: tuple[str, ...]


def find_marks(kind: Any) -> list[Mark]:
    subjects = _subjects(kind)
    for field, subject in subjects.items():
        path = f"{kind.__name__}.{field}"
        hint = kind.model_fields[field].annotation if hasattr(kind, "model_fields") else get_type_hints(kind)[field]
        if not any(one in (NoneType, None, Any, object) for one in members(hint)):
            raise invalid(path, "is personal, so it must allow None, which it is once it is erased")
        if subject is not None and subject not in (one.name for one in fields_of(kind)):
            raise invalid(path, f"has the subject '{subject}', which is not a field of {kind.__name__}")
        if subject is not None and subjects.get(subject, subject) != subject:
            raise invalid(path, f"has the subject '{subject}', which is erased for another subject")
    return [Mark(field, _keys(kind, field), _keys(kind, of) if of else ()) for field, of in subjects.items()]


def check_tags(kind: Any, marks: list[Mark], tags: Iterable[tuple[str, str]]) -> None:
    """`tags` has each field with the name of its tag."""
    subjects = {mark.field: mark.subject_keys for mark in marks}
    first_fields: dict[str, str] = {}
    for field, name in tags:
        if subjects.get(other := first_fields.setdefault(name, field)) != subjects.get(field):
            problem = f"shares the tag '{name}' with {other}, but they are not personal fields of one subject"
            raise invalid(f"{kind.__name__}.{field}", f"{problem}, and an erasure drops all tags of a name: use two")


def _subjects(event_class: Any) -> dict[str, str | None]:
    subjects: dict[str, str | None] = {}
    # The event's class comes again if it contains itself.
    classes = [event_class]
    for index, kind in enumerate(classes):
        for field, found in field_metadata(kind).items():
            classes += [one for one in found if (has_fields(one) or is_typeddict(one)) and one not in classes[1:]]
            for mark in (Personal() if one is Personal else one for one in found):
                if not isinstance(mark, Personal):
                    continue
                if index > 0:
                    advice = f"mark the field of {event_class.__name__} that contains it"
                    raise invalid(f"{kind.__name__}.{field}", f"cannot be personal inside an event: {advice}")
                if subjects.setdefault(field, mark.of) != mark.of:
                    raise invalid(f"{kind.__name__}.{field}", "is personal for two subjects")
    return subjects


def _keys(kind: Any, name: str) -> tuple[str, ...]:
    field = next((one for one in fields_of(kind) if one.name == name), None)
    keys = (field.written_as, *field.read_as, *([name] if reads_by_name(kind) else [])) if field else ()
    # In a pointer, an asterisk stands for all properties.
    if not field or field.is_excluded or "*" in keys:
        raise invalid(f"{kind.__name__}.{name}", "is not stored under a name, so it cannot be personal or a subject")
    return tuple(dict.fromkeys(keys))
