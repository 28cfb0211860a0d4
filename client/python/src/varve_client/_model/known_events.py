"""The event types of a reader: an aggregate, a consumer or a read model."""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import cached_property

from .._annotations import members
from .._collections import collection
from .._errors import invalid
from .._event_types import EventType, newer_event, require_declared
from .._events import Event
from .._filters import Filter
from .._values import non_empty


class KnownEvents:
    def __init__(self, field: str, classes: Iterable[object], ignore: Iterable[object]) -> None:
        #: By current and former names.
        self.by_name: dict[str, EventType] = {}
        self.ignored: set[str] = set()
        for declared in (require_declared(field, kind) for kind in classes):
            for name in declared.names:
                if self.by_name.setdefault(name, declared) is not declared:
                    raise invalid(field, f"has two classes for '{name}': take only the newest generation")
        for one in collection("ignore", ignore, "event classes or names"):
            if isinstance(one, str):
                self.ignored.add(non_empty("ignore", one))
            else:
                self.ignored.update(name for kind in members(one) for name in require_declared("ignore", kind).names)
        for name in self.ignored & self.by_name.keys():
            raise invalid("ignore", f"has '{name}', which is also among the events")

    def type_of(self, event: Event) -> EventType | None:
        """Returns None if the event is ignored, and raises `NewerEventError` if it is unknown."""
        if (declared := self.by_name.get(event.type)) or event.type in self.ignored:
            return declared
        remedy = "add its class to the events, add it to ignore, or deploy the program that knows it"
        raise newer_event(event, 1, f"is of an unknown type: {remedy}")

    def complete(self, filter: Filter) -> Filter:
        """Adds the former names of a filter's types, and refuses a filter that would miss some of the events."""
        if (name := vars(filter).get("_declared_tag")) and name not in self._tag_names:
            raise invalid("filter", f"the tag '{name}' is not declared by the aggregate's event classes")
        items = [self._with_former_names(one) for one in filter.any_of or [filter]]
        for declared in self._generations:
            self._check_tags(declared, items)
        return replace(filter, any_of=tuple(items)) if filter.any_of else items[0]

    def declared_tags(self, filter: Filter) -> Iterator[tuple[EventType, str]]:
        """The types that a filter selects by a tag which they declare, each with the tag's name."""
        for item in filter.any_of or [filter]:
            for declared in self.by_name.values() if item.tags else ():
                if not item.types or declared.name in item.types:
                    names = (tag.name for _, tag in declared.tags)
                    yield from ((declared, name) for name in names if _has_tag(item, name))

    def _with_former_names(self, item: Filter) -> Filter:
        if not item.types:
            return item
        for name in set(item.types) - self.by_name.keys() - self.ignored:
            raise invalid(
                "filter.types", f"has '{name}', which is not the stored name of one of the aggregate's events"
            )
        names = (one for name in item.types for one in (self.by_name[name].names if name in self.by_name else [name]))
        return replace(item, types=tuple(dict.fromkeys(names)))

    @cached_property
    def _generations(self) -> list[EventType]:
        return list(dict.fromkeys(one for declared in self.by_name.values() for one in declared.generations()))

    @cached_property
    def _tag_names(self) -> set[str]:
        return {tag.name for declared in self._generations for _, tag in declared.tags}

    def _check_tags(self, declared: EventType, items: list[Filter]) -> None:
        lacking = self._tag_names - {tag.name for _, tag in declared.tags}
        lacked = [
            next((name for name in lacking if _has_tag(item, name)), None)
            for item in items
            if not item.types or declared.name in item.types
        ]
        if lacked and all(lacked):
            raise invalid(
                "filter",
                f"{declared.kind.__name__} does not declare the tag '{lacked[0]}', so the state would miss its events:"
                " load an aggregate of only the tagged classes, or use a field index."
                " Declare the tag there only if no such event is stored yet",
            )


class AnyEvents(KnownEvents):
    """For a fold of undeclared events."""

    def __init__(self, ignore: Iterable[object]) -> None:
        super().__init__("evolve", [], ignore)

    def type_of(self, event: Event) -> None:
        return None

    def complete(self, filter: Filter) -> Filter:
        return filter


def _has_tag(item: Filter, name: str) -> bool:
    return any(tag.startswith(f"{name}:") for tag in item.tags or ())
