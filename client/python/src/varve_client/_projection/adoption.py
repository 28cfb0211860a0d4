"""Decides whether a read model may continue from checkpoints that have no generation, which a projection has stored."""

from collections.abc import Iterable, Sequence
from hashlib import sha256

from .._errors import FailedPreconditionError
from .definition import Definition
from .tables import Sql, Tables


async def adopts(definition: Definition, tables: Tables, sql: Sql) -> bool:
    """Returns False if there are no such checkpoints, and raises if the read model must not continue from them."""

    def refusal(problem: str) -> FailedPreconditionError:
        return FailedPreconditionError(f"{definition.description} finds a projection's checkpoints{problem}")

    if not (logs := await tables.projection_logs(sql)):
        return False
    if not definition.adopt_checkpoints:
        raise refusal(": to continue from them, stop the projection and set adopt_checkpoints; or choose another name")
    for log in logs:
        if not definition.covers(log):
            raise refusal(f" of the log {log}, which it does not read: set log or log_prefix as the projection did")
    # The oldest projections have recorded no filter.
    if (digest := await tables.filter_digest(sql)) and digest not in _covering_digests(definition):
        raise refusal(
            ", but its filter may have omitted events that the read model handles: match sources and handlers to that"
            " filter, or rebuild under a new name. If it selected all of them, or once the handlers skip what it did"
            f" not select, run: {tables.delete_filter_digest}"
        )
    return True


def _covering_digests(definition: Definition) -> set[str]:
    """A digest cannot be inverted, so these are the usual filters that select all of the handled events."""
    handlers = definition.handlers
    if handlers.otherwise:
        return {_digest([], prefixes) for prefixes in ([], handlers.sources)}
    declared = list(handlers.known.by_name)
    type_lists = (handlers.names(handled=True), declared, [*declared, *handlers.known.ignored])
    item_lists = [[], *([types] for types in type_lists), *([[name] for name in types] for types in type_lists)]
    return {_digest(items, prefixes) for items in item_lists for prefixes in ([], handlers.sources)}


def _digest(items: Iterable[Sequence[str]], prefixes: Sequence[str]) -> str:
    """The stored digest of a filter with source prefixes, whose alternatives have only types."""
    labels, tags, except_types = 4 * _of_text(""), _of_set([]), _of_set([])
    return _of_text(_of_set(labels + _of_set(types) + tags for types in items) + except_types + _of_set(prefixes))


def _of_text(text: str) -> str:
    return sha256(text.encode()).hexdigest()[:32]


def _of_set(values: Iterable[str]) -> str:
    return _of_text("".join(sorted(set(map(_of_text, values)))))
