"""Runs a temporary node for tests."""

import contextlib
import json
import os
import re
import select
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from ._errors import UnavailableError

# In seconds. In a clone, the launcher may build first.
_START_TIMEOUT = 300
# Runs a node until standard input has a line or ends, which it also does if this process is killed, and then cleans up.
_SUPERVISOR = """
exec 3<&0
varve node --config "$1/node.yaml" 2>"$1/node.log" & node=$!
{ read -r _ <&3; kill -KILL $node; } &
wait $node
tail -n 20 "$1/node.log"
rm -rf "$1"
kill -KILL -$$
"""
# These variables would override the node's configuration, or be rejected as unknown.
_NODE_SETTING = re.compile(r"VARVE_(?!JAVA_OPTS$|SKIP_BUILD$)")


@contextlib.contextmanager
def temporary_node() -> Iterator[str]:
    """Starts the `varve` on the `PATH`, and yields its address."""
    with socket.create_server(("127.0.0.1", 0)) as first, socket.create_server(("127.0.0.1", 0)) as second:
        address, peer_address = (f"127.0.0.1:{one.getsockname()[1]}" for one in (first, second))
    directory = Path(tempfile.mkdtemp(prefix="varve-test-"))
    config = {
        "nodeId": "test",
        "dataDirectory": str(directory / "data"),
        "members": [{"id": "test", "clientAddress": address, "peerAddress": peer_address}],
        "tuning": {"electionTimeoutMin": "100ms", "electionTimeoutMax": "200ms"},
    }
    (directory / "node.yaml").write_text(json.dumps(config))
    inherited = {name: value for name, value in os.environ.items() if not _NODE_SETTING.match(name)}
    supervisor = subprocess.Popen(
        ["/bin/sh", "-c", _SUPERVISOR, "sh", str(directory)],
        env={**inherited, "VARVE_MEMORY": "1GiB"},
        bufsize=0,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        start_new_session=True,
    )
    assert supervisor.stdout
    output = b""
    try:
        while select.select([supervisor.stdout], [], [], _START_TIMEOUT)[0] and (line := supervisor.stdout.readline()):
            if line.startswith(b"ready "):
                yield address
                return
            output += line
    finally:
        # Closing the pipe is not enough while a forked child holds it open.
        output += supervisor.communicate(b"\n")[0]
    raise UnavailableError(
        f"cannot start a node; put varve on the PATH, or set VARVE_TARGET\n{output.decode(errors='replace')}"
    )
