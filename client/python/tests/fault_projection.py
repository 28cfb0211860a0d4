"""One instance of SqlProjectionsUnderFaultsTest's projection. Arguments: `blocking` or `asyncio`, and the nodes."""

import asyncio
import os
import sys

import psycopg

from varve_client import AsyncClient, Client

api, targets = sys.argv[1:]
connect = (psycopg.Connection if api == "blocking" else psycopg.AsyncConnection).connect
client = (Client if api == "blocking" else AsyncClient)(targets)
projection = client.projection(
    "lines",
    lambda: connect(os.environ["DATABASE_URL"]),
    lambda event, connection, log: connection.execute(
        "INSERT INTO line VALUES (%s, %s, %s)", (log, event.source, event.version)
    ),
    on_erased=lambda notice, connection, log: connection.execute(
        "DELETE FROM line WHERE log = %s AND source = %s", (log, notice.source)
    ),
    log_prefix="tenant-",
)
if api == "blocking":
    projection.run()
else:
    asyncio.run(projection.run())
