"""Only mypy reads this. It reports an unused `ignore`, so each of these calls must be deprecated."""

from typing import Any

from varve_client import Aggregate, AsyncClient, AsyncDecision, Client, Decision, Event


def older_calls(client: Client, decision: Decision, function: Any) -> None:
    decision.read("a")  # type: ignore[deprecated]
    client.group("g").consumer(function)  # type: ignore[deprecated]
    client.projection("p", function, function)  # type: ignore[deprecated]


async def older_async_calls(client: AsyncClient, decision: AsyncDecision, function: Any) -> None:
    await decision.read("a")  # type: ignore[deprecated]
    client.group("g").consumer(function)  # type: ignore[deprecated]
    client.projection("p", function, function)  # type: ignore[deprecated]


def newest_key(key: str, event: object, recorded: Event) -> str:
    return recorded.key


def their_successors(client: Client, decision: Decision, function: Any) -> str:
    client.group("g").handle([function], sources="all")
    client.read_model("p", function, [function], sources="all")
    return decision.load(Aggregate(str, newest_key), "a")
