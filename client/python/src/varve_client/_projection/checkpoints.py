"""A projection's checkpoints, in the application's database and transactions."""

import contextlib
import re
from collections.abc import Awaitable, Callable, Coroutine, Mapping
from typing import Any, NamedTuple, TypeVar
from uuid import UUID, uuid4

from .._errors import FailedPreconditionError, LogIdentityMismatchError, invalid
from .._waiting import resolve

T = TypeVar("T")

CHECKPOINT_DDL = """\
CREATE TABLE IF NOT EXISTS varve_log_checkpoint (
  projection   VARCHAR(100) NOT NULL,
  log          VARCHAR(128) NOT NULL,
  log_identity VARCHAR(36)  NOT NULL,
  log_position BIGINT       NOT NULL,
  PRIMARY KEY (projection, log)
)"""


class Checkpoint(NamedTuple):
    identity: UUID
    position: int

    def require(self, log: str, identity: UUID) -> int:
        if identity != self.identity:
            raise LogIdentityMismatchError(
                f"the log {log} was restored or replaced since its checkpoint; delete its rows and its checkpoint"
            )
        if self.position < 0:
            raise FailedPreconditionError(
                f"a handler has committed part of a batch of the log {log}; delete its rows and its checkpoint"
            )
        return self.position


class _RollBack(Exception):
    pass


class Checkpoints:
    """Statements have literals, because drivers differ in their placeholders. No name can contain a quote."""

    def __init__(
        self,
        projection: str,
        transaction: Callable[[], Any],
        query: Callable[[Any, str], Any] | None,
        run: Callable[[Coroutine[Any, Any, Any]], Awaitable[Any]],
    ) -> None:
        if not callable(transaction):
            raise invalid("transaction", "must be a function that returns a context manager, such as pool.connection")
        self._projection = _literal("name", projection, 100)
        self._transaction, self._query, self._run = transaction, query or _query_cursor, run

    async def check_transactions(self) -> None:
        """Without a real transaction, a failure would apply events twice or not at all."""
        probe = f"_{uuid4()}"

        async def roll_back(connection: Any) -> None:
            await self._lock(connection, probe, uuid4())
            raise _RollBack

        async def delete(connection: Any) -> list[Any]:
            return await self._rows(connection, f"DELETE FROM varve_log_checkpoint {self._where(probe)} RETURNING log")

        with contextlib.suppress(_RollBack):
            await self._transact(roll_back)
        if await self._transact(delete):
            raise invalid("transaction", "does not roll back after an exception; is the connection in autocommit mode?")
        await self._transact(lambda connection: self._lock(connection, probe, uuid4()))
        if not await self._transact(delete):
            raise invalid("transaction", "does not commit")

    async def load(self, only: str | None = None) -> dict[str, Checkpoint]:
        where = self._where(only) if only else f"WHERE projection = {self._projection}"
        sql = f"SELECT log, log_identity, log_position FROM varve_log_checkpoint {where}"
        rows = await self._transact(lambda connection: self._rows(connection, sql))
        return {log: Checkpoint(UUID(identity), position) for log, identity, position in rows}

    async def advance(
        self, log: str, identity: UUID, after: int, to: int, apply: Callable[[Any, int], Awaitable[None]]
    ) -> int:
        """Applies the events after `after` and up to `to` that the stored checkpoint has not passed, and returns it."""

        async def work(connection: Any) -> int:
            stored = await self._lock(connection, log, identity)
            # Otherwise the database has lost transactions, or another instance is ahead.
            if applies := after <= stored < to:
                await apply(connection, stored)
            position = to if applies else stored
            # Last, so that it fails if a handler has swallowed an error that aborted the transaction.
            sql = f"UPDATE varve_log_checkpoint SET log_position = {position} {self._where(log)}"
            if not await self._rows(connection, f"{sql} AND log_position = {~stored} RETURNING log"):
                raise FailedPreconditionError("a handler must not commit or roll back; it may use savepoints")
            return position

        return await self._transact(work)

    async def _lock(self, connection: Any, log: str, identity: UUID) -> int:
        """Makes the position negative until the transaction's end, which exposes a handler's commit or rollback."""
        [(stored_identity, position)] = await self._rows(
            connection,
            "INSERT INTO varve_log_checkpoint (projection, log, log_identity, log_position)"
            f" VALUES ({self._projection}, {_literal('log', log, 128)}, '{identity}', -1)"
            " ON CONFLICT (projection, log) DO UPDATE SET log_position = -1 - varve_log_checkpoint.log_position"
            " RETURNING log_identity, log_position",
        )
        return Checkpoint(UUID(stored_identity), ~position).require(log, identity)

    def _where(self, log: str) -> str:
        return f"WHERE projection = {self._projection} AND log = {_literal('log', log, 128)}"

    async def _rows(self, connection: Any, sql: str) -> list[Any]:
        rows = await resolve(self._query(connection, sql))
        return [list(row.values() if isinstance(row, Mapping) else row) for row in rows]

    async def _transact(self, work: Callable[[Any], Awaitable[T]]) -> T:
        async def transact() -> T:
            context = await resolve(self._transaction())
            async with contextlib.AsyncExitStack() as stack:
                if hasattr(context, "__aenter__"):
                    return await work(await stack.enter_async_context(context))
                return await work(stack.enter_context(context))
            raise FailedPreconditionError("the transaction's context manager has suppressed an exception")

        result: T = await self._run(transact())
        return result


async def _query_cursor(connection: Any, sql: str) -> Any:
    if not hasattr(connection, "cursor"):
        raise invalid("query", f"is required, because a {type(connection).__name__} has no cursor()")
    cursor = await resolve(connection.cursor())
    try:
        await resolve(cursor.execute(sql))
        return await resolve(cursor.fetchall())
    finally:
        await resolve(cursor.close())


def _literal(field: str, name: object, longest: int) -> str:
    if not isinstance(name, str) or not re.fullmatch(f"[A-Za-z0-9._-]{{1,{longest}}}", name):
        raise invalid(field, f"must have 1 to {longest} characters of A-Za-z0-9._-, but is {name!r}")
    return f"'{name}'"
