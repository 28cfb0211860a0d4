"""Tags that event types declare."""

from typing import Generic, TypeVar

from .._event_types import TagName
from .._filters import Filter

V = TypeVar("V")


class EventTag(TagName, Generic[V]):
    """Annotate a field with it, as in `code: Annotated[str, VOUCHER]`, to tag each event with its `name` and the value.

    A value is a str, an int, a UUID or an enum of those. A collection gives one tag per element, and None gives none.
    """

    def tag(self, value: V) -> str:
        """Returns the tag of a `value` as it is stored, such as `voucher:spring`."""
        return self._tag(value)

    def filter(self, value: V) -> Filter:
        """Returns a filter for the events of any type that have this tag with the `value`."""
        filter = Filter(tags=[self._tag(value)])
        object.__setattr__(filter, "_declared_tag", self.name)
        return filter
