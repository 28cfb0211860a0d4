"""A PostgreSQL server to compare with."""
import contextlib
import os
import pwd
import secrets
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import peers

POSTGRES_PORT = 5400
STANDBY_PORTS = (5401, 5402)
POSTGRES_SETTINGS = {
    "listen_addresses": "127.0.0.1",
    "unix_socket_directories": "",
    # Avoids checkpoints during the rounds.
    "max_wal_size": "4GB",
}


def program(name: str) -> Path:
    installed = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb"), key=lambda path: float(path.parts[-3]))
    return Path(peers.require(installed[-1] if installed else "initdb", "postgresql")).resolve().with_name(name)


def process_options(home: Path) -> dict[str, Any]:
    login = {"PGHOST": "127.0.0.1", "PGPORT": str(POSTGRES_PORT), "PGUSER": "postgres"}
    options: dict[str, Any] = {"cwd": home, "env": {**login, "PGPASSWORD": (home / "password").read_text()}}
    if os.geteuid() == 0:  # PostgreSQL refuses to run as root
        user = pwd.getpwnam("postgres")
        options.update(user=user.pw_uid, group=user.pw_gid, extra_groups=[])
    return options


def run(home: Path, name: str, *arguments: str) -> str:
    return subprocess.check_output([program(name), *arguments], text=True, **process_options(home)).strip()


@contextlib.contextmanager
def serve(home: Path, data: str, port: int, node_mib: int, ready: str) -> Iterator[subprocess.Popen[bytes]]:
    log = home / f"{data}.log"
    command = [str(program("postgres")), "-D", data, f"--port={port}"]
    command += [f"--{name}={value}" for name, value in POSTGRES_SETTINGS.items()]
    # About the caches of a node with that memory: 168 MB for 2 GiB, and 3 GB for 8 GiB.
    command.append(f"--shared_buffers={max(168, (node_mib - 2048) // 2)}MB")
    with log.open("w") as output, subprocess.Popen(command, stderr=output, **process_options(home)) as server:
        try:
            deadline = time.monotonic() + peers.START_LIMIT_SECONDS
            while ready not in log.read_text():
                if server.poll() is not None or time.monotonic() > deadline:
                    raise RuntimeError(f"PostgreSQL did not start:\n{log.read_text()}")
                time.sleep(0.1)
            yield server
        finally:
            # An immediate shutdown. SIGKILL would orphan the backends.
            server.send_signal(signal.SIGQUIT)


def initialize(home: Path) -> None:
    home.mkdir(mode=0o700)
    password = home / "password"
    password.write_text(secrets.token_hex())
    if "user" in (options := process_options(home)):
        home.parent.chmod(0o711)
        for path in (home, password):
            os.chown(path, options["user"], options["group"])
    flags = ["--username=postgres", "--auth=scram-sha-256", "--pwfile=password", "--no-locale", "--no-sync"]
    run(home, "initdb", "-D", "data", *flags)


def postgres_server(home: Path, node_mib: int = 2048) -> contextlib.AbstractContextManager[subprocess.Popen[bytes]]:
    """Starts a server, which is empty unless `home` exists. The password of the user `postgres` is in the file `password`."""
    if not home.exists():
        initialize(home)
    return serve(home, "data", POSTGRES_PORT, node_mib, "ready to accept connections")


@contextlib.contextmanager
def standbys(home: Path, node_mib: int) -> Iterator[list[subprocess.Popen[bytes]]]:
    """Adds two standbys to a running server. From then on, one of them must fsync each commit."""
    with contextlib.ExitStack() as stack:
        run(home, "psql", "-Xc", "ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (*)'", "-c", "SELECT pg_reload_conf()")
        servers = []
        for port in STANDBY_PORTS:
            run(home, "pg_basebackup", "-D", f"standby-{port}", "--write-recovery-conf", "--checkpoint=fast")
            servers.append(stack.enter_context(serve(home, f"standby-{port}", port, node_mib, "started streaming WAL")))
        yield servers
        if (states := run(home, "psql", "-XAtc", "SELECT sync_state FROM pg_stat_replication").split()) != ["quorum"] * 2:
            raise RuntimeError(f"the standbys were not synchronous: {states}")
