"""The CPU time of servers, by process and by thread."""
import contextlib
import os
import re
import subprocess
from pathlib import Path

import peers


def with_children(pid: int) -> float:
    """The seconds of a process and its children, such as PostgreSQL's backends, whether or not they still run."""
    ticks = 0
    for path in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            stat = path.read_text().rpartition(")")[2].split()
            if str(pid) in (path.parent.name, stat[1]):
                ticks += sum(map(int, stat[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK")


def of_java_threads(pid: int, patterns: dict[str, str]) -> dict[str, float]:
    """For each pattern, the seconds of the threads whose names match it."""
    dump = subprocess.check_output([peers.jdk("jcmd"), str(pid), "Thread.print"], text=True)
    threads = re.findall(r'(?m)^"(.*)".* cpu=([\d.]+)ms', dump)
    millis = {key: [float(cpu) for name, cpu in threads if re.search(pattern, name)] for key, pattern in patterns.items()}
    if missing := [key for key, values in millis.items() if not values]:
        raise RuntimeError(f"process {pid} has no thread for {missing}")
    return {key: sum(values) / 1000 for key, values in millis.items()}
