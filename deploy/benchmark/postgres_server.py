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
POSTGRES_SETTINGS = {
    "listen_addresses": "127.0.0.1",
    "port": POSTGRES_PORT,
    "unix_socket_directories": "",
    # About the block cache of a node of 2 GiB.
    "shared_buffers": "168MB",
    # Avoids checkpoints during the rounds.
    "max_wal_size": "4GB",
}


@contextlib.contextmanager
def postgres_server(home: Path) -> Iterator[subprocess.Popen[bytes]]:
    """Starts an empty server. The password of the user `postgres` is in the file `password`."""
    installed = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb"), key=lambda path: float(path.parts[-3]))
    initdb = Path(peers.require(installed[-1] if installed else "initdb", "postgresql")).resolve()
    home.mkdir(mode=0o700)
    password, log = home / "password", home / "log"
    password.write_text(secrets.token_hex())
    options: dict[str, Any] = {"cwd": home}
    if os.geteuid() == 0:  # PostgreSQL refuses to run as root
        user = pwd.getpwnam("postgres")
        options.update(user=user.pw_uid, group=user.pw_gid, extra_groups=[])
        home.parent.chmod(0o711)
        for path in (home, password):
            os.chown(path, user.pw_uid, user.pw_gid)
    flags = ["--username=postgres", "--auth=scram-sha-256", "--pwfile=password", "--no-locale", "--no-sync"]
    subprocess.run([initdb, "-D", "data", *flags], stdout=subprocess.DEVNULL, check=True, **options)
    command = [str(initdb.with_name("postgres")), "-D", "data"]
    command += [f"--{name}={value}" for name, value in POSTGRES_SETTINGS.items()]
    with log.open("w") as output, subprocess.Popen(command, stderr=output, **options) as server:
        try:
            deadline = time.monotonic() + peers.START_LIMIT_SECONDS
            while "ready to accept connections" not in log.read_text():
                if server.poll() is not None or time.monotonic() > deadline:
                    raise RuntimeError(f"PostgreSQL did not start:\n{log.read_text()}")
                time.sleep(0.1)
            yield server
        finally:
            # An immediate shutdown. SIGKILL would orphan the backends.
            server.send_signal(signal.SIGQUIT)
