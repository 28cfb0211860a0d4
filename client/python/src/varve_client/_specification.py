"""Tests of one command: given, when, then."""

import inspect
import json
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import Any, TypeAlias

from ._blocking.api import Client, Decision, _on_caller
from ._blocking.bridge import run
from ._conditions import ConflictError
from ._deciding import Deciding
from ._decision import AsyncDecider, AsyncDecision, decided_entries
from ._errors import Rejection
from ._events import Entry, write_entry
from ._protocol import pb
from ._waiting import resolve

#: A decider, which may be blocking or async.
Command: TypeAlias = Callable[[Any], Any]


@dataclass(frozen=True)
class Outcome:
    """What a command has done. Each assertion raises `AssertionError` if that differs, or the command's own error."""

    _events: Sequence[Entry]
    _error: Exception | None

    @property
    def events(self) -> Sequence[Entry]:
        """What the command has appended, for assertions of your own, as on generated ids."""
        if self._error:
            raise self._error
        return self._events

    def then_events(self, *expected: Entry) -> None:
        """The command has appended exactly the `expected` events, timers and shares, or without any, nothing."""
        if (actual := list(map(_comparable, self.events))) != (wanted := list(map(_comparable, expected))):
            raise AssertionError(f"expected {wanted}, but the command appended {actual}")

    def then_rejected(self, expected: str | Rejection | type[Rejection] = Rejection) -> None:
        """The command has raised a `Rejection` with the `expected` message or class, or that equals it."""
        actual = self._failure(Rejection)
        if isinstance(expected, Rejection):
            fits = actual == expected or (type(actual), actual.args, vars(actual)) == (
                type(expected),
                expected.args,
                vars(expected),
            )
        else:
            fits = str(actual) == expected if isinstance(expected, str) else isinstance(actual, expected)
        if not fits:
            raise AssertionError(f"expected {expected!r}, but the command raised {actual!r}")

    def then_conflict(self) -> None:
        """The command's append has conflicted with what happened meanwhile."""
        self._failure(ConflictError)

    def _failure(self, kind: type[Exception]) -> Exception:
        if self._error is None:
            raise AssertionError(f"expected a {kind.__name__}, but the command appended {list(self._events)}")
        if not isinstance(self._error, kind):
            raise self._error
        return self._error


@dataclass(frozen=True)
class Specification:
    """A log's history, for the test of one command."""

    _client: Client
    _others: Sequence[Entry | Command] = ()

    def meanwhile(self, *others: Entry | Command) -> "Specification":
        """Appends events, or runs `others` as commands, between the command's decision and its commit."""
        return replace(self, _others=(*self._others, *others))

    def when(self, command: Command) -> Outcome:
        """Runs the `command` once."""
        decided: list[Entry] = []
        others = list(self._others)

        async def interrupted(decision: AsyncDecision) -> list[Entry]:
            own = decided_entries(await resolve(_to_async(command)(decision)))
            decided.extend([*decision._entries, *own])
            with Deciding(None):
                while others:
                    await _perform(self._client, others.pop(0))
            return own

        try:
            run(self._client._core.decide(interrupted, attempts=1))
        except _SetupError:
            raise
        except Exception as error:
            return Outcome([], error)
        return Outcome(decided, None)


def given(client: Client, *history: Entry | Command) -> Specification:
    for step in history:
        run(_perform(client, step))
    return Specification(client)


class _SetupError(Exception):
    """Keeps the failure of another step from passing for the command's outcome."""


async def _perform(client: Client, step: Entry | Command) -> None:
    try:
        await (client._core.decide(_to_async(step)) if callable(step) else client._core.append(step))
    except Exception as error:
        raise _SetupError(f"a step of given or meanwhile has failed: {error!r}") from error


class _IsAsync(Exception):
    pass


def _to_async(command: Command) -> AsyncDecider:
    """Only its result shows whether a lambda is async."""

    def blocking(decision: Decision) -> Any:
        if inspect.iscoroutine(result := command(decision)):
            result.close()
            raise _IsAsync
        return result

    async def decide(decision: AsyncDecision) -> Any:
        try:
            return await resolve(_on_caller(blocking)(decision))
        except _IsAsync:
            return await command(decision)

    return decide


def _comparable(entry: Entry) -> dict[str, object]:
    """The fields that are set, with JSON parsed, so that the order of properties does not matter."""
    write_entry("event", entry, message := pb.NewEvent())
    return {field.name: _parsed(value) if isinstance(value, bytes) else value for field, value in message.ListFields()}


def _parsed(data: bytes) -> object:
    try:
        return json.loads(data, parse_float=Decimal)
    except ValueError:
        return data
