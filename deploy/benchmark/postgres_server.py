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
    # About the block cache of a node of 2 GiB.
    "shared_buffers": "168MB",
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
def serve(home: Path, data: str, port: int, ready: str) -> Iterator[subprocess.Popen[bytes]]:
    log = home / f"{data}.log"
    command = [str(program("postgres")), "-D", data, f"--port={port}"]
    command += [f"--{name}={value}" for name, value in POSTGRES_SETTINGS.items()]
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


def postgres_server(home: Path) -> contextlib.AbstractContextManager[subprocess.Popen[bytes]]:
    """Starts an empty server. The password of the user `postgres` is in the file `password`."""
    home.mkdir(mode=0o700)
    password = home / "password"
    password.write_text(secrets.token_hex())
    if "user" in (options := process_options(home)):
        home.parent.chmod(0o711)
        for path in (home, password):
            os.chown(path, options["user"], options["group"])
    flags = ["--username=postgres", "--auth=scram-sha-256", "--pwfile=password", "--no-locale", "--no-sync"]
    run(home, "initdb", "-D", "data", *flags)
    return serve(home, "data", POSTGRES_PORT, "ready to accept connections")


@contextlib.contextmanager
def standbys(home: Path) -> Iterator[list[subprocess.Popen[bytes]]]:
    """Adds two standbys to a running server. From then on, one of them must fsync each commit."""
    with contextlib.ExitStack() as stack:
        run(home, "psql", "-Xc", "ALTER SYSTEM SET synchronous_standby_names = 'ANY 1 (*)'", "-c", "SELECT pg_reload_conf()")
        servers = []
        for port in STANDBY_PORTS:
            run(home, "pg_basebackup", "-D", f"standby-{port}", "--write-recovery-conf", "--checkpoint=fast")
            servers.append(stack.enter_context(serve(home, f"standby-{port}", port, "started streaming WAL")))
        yield servers
        if (states := run(home, "psql", "-XAtc", "SELECT sync_state FROM pg_stat_replication").split()) != ["quorum"] * 2:
            raise RuntimeError(f"the standbys were not synchronous: {states}")
