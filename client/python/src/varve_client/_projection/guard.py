"""Keeps a read model's handler from ending its transaction, or forgetting an `await`."""

import inspect
import re
from collections.abc import Callable, Coroutine, Iterator
from typing import Any, NoReturn

from .._waiting import run_handler

_ENDS_TRANSACTION = re.compile(r"\s*(commit|end|abort|rollback(?!(\s+(work|transaction))?\s+to\b))\b", re.IGNORECASE)


class _Guarded:
    """A proxy, because C drivers do not let their methods be replaced."""

    __class__ = property(lambda self: type(self._connection))

    def __init__(self, connection: Any, started: list[Coroutine[Any, Any, Any]]) -> None:
        vars(self).update(_connection=connection, _started=started)

    def __getattr__(self, name: str) -> Any:
        if name in ("commit", "rollback", "close", "executescript"):
            return lambda *_: _refuse(f"calls {name}()")
        value = getattr(self._connection, name)
        if not (inspect.ismethod(value) or inspect.isbuiltin(value)):
            return value

        def method(*given: Any, **named: Any) -> Any:
            if name == "execute" and given and isinstance(given[0], str) and _ENDS_TRANSACTION.match(given[0]):
                _refuse("commits or rolls back")
            if inspect.iscoroutine(result := value(*given, **named)):
                self._started.append(result)
            return result

        return method

    def __setattr__(self, name: str, value: object) -> None:
        setattr(self._connection, name, value)

    def __contains__(self, item: object) -> bool:
        return item in self._connection

    def __iter__(self) -> Iterator[Any]:
        return iter(self._connection)

    def __enter__(self, *_: object) -> NoReturn:
        _refuse("opens a with block")

    __exit__ = __aenter__ = __aexit__ = __enter__


async def run_guarded(call: Callable[[Any], object], connection: Any) -> None:
    started: list[Coroutine[Any, Any, Any]] = []
    try:
        await run_handler(call(_Guarded(connection, started)))
        if any(inspect.getcoroutinestate(one) != inspect.CORO_CLOSED for one in started):
            raise RuntimeError("the handler has returned before its statement has finished: await each one")
    finally:
        for one in started:
            if inspect.getcoroutinestate(one) == inspect.CORO_CREATED:
                one.close()


def _refuse(what: str) -> NoReturn:
    raise RuntimeError(f"the handler {what} on its connection, which would end its checkpoint's transaction")
