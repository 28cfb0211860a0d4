"""Runs a projection into SQLite up to its logs' heads, and prints each event that it applies.

Arguments: the nodes, the database file, an SQL dump to load first, the dump to write, and one of the variants that
projection.mjs describes. `store` runs this with a released client, and ReleasedDataTest with the current one.
"""

import logging
import sqlite3
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from pathlib import Path

from varve_client import CHECKPOINT_DDL, Client, Event, Filter

targets, path, before, after, variant = sys.argv[1:]
logs = ["shop-a", "shop-b"] if variant == "prefix" else ["carts"]
logging.basicConfig(stream=sys.stdout, format="warning: %(message)s")


@contextmanager
def transaction() -> Iterator[sqlite3.Connection]:
    with closing(sqlite3.connect(path, timeout=60)) as connection, connection:
        yield connection


def apply(event: Event, connection: sqlite3.Connection, log: str) -> None:
    connection.execute("INSERT INTO line VALUES (?, ?)", (log, event.version))
    print(f"applied {log}@{event.version}")


with transaction() as database:
    database.executescript(Path(before).read_text())
    database.execute(CHECKPOINT_DDL)
    database.execute("CREATE TABLE IF NOT EXISTS line (log text, version bigint)")

with Client(targets, log=logs[0]) as client, ThreadPoolExecutor() as threads:
    if variant == "prefix":
        projection = client.projection("lines", transaction, apply, log_prefix="shop-")
    else:
        types = ["Sold"] if variant == "filter" else ["Sold", "Refunded"]
        selection = Filter(types=types, source_prefixes=["cart"])
        projection = client.projection("lines", transaction, apply, filter=selection)
    running = threads.submit(projection.run)
    try:
        for name in logs:
            projection.wait_for(client.log(name).head(), log=name, timeout=60)
    finally:
        projection.stop()
        running.result()

with transaction() as database:
    Path(after).write_text("".join(f"{statement}\n" for statement in database.iterdump()))
    for name, version in database.execute("SELECT log, version FROM line"):
        print(f"row {name}@{version}")
