"""A cgroup that limits the memory of a server together with its page cache. Needs root."""
import contextlib
import os
import re
from collections.abc import Iterator
from pathlib import Path

CGROUPS = Path("/sys/fs/cgroup")


class MemoryLimit:
    """Without a size, it limits nothing. Close it after its processes have ended."""

    def __init__(self, name: str, mib: int | None) -> None:
        self.group: Path | None = None
        if mib is None:
            return
        membership = Path("/proc/self/cgroup").read_text()
        if version_1 := re.search(r"(?m)^\d+:memory:/(.*)$", membership):
            self.own = parent = CGROUPS / "memory" / version_1[1]
            setting = "memory.limit_in_bytes"
        else:
            # In version 2, a group with processes cannot have limited children.
            self.own, parent = CGROUPS / membership.split("0::/")[1].strip(), CGROUPS
            setting = "memory.max"
        self.group = parent / f"varve-benchmark-{os.getpid()}-{name}"
        self.group.mkdir()
        (self.group / setting).write_text(str(mib << 20))

    @contextlib.contextmanager
    def applied(self) -> Iterator[None]:
        """Limits the processes that start within this block."""
        if self.group is None:
            yield
            return
        (self.group / "cgroup.procs").write_text(str(os.getpid()))
        try:
            yield
        finally:
            (self.own / "cgroup.procs").write_text(str(os.getpid()))

    def close(self) -> None:
        if self.group is not None:
            self.group.rmdir()
