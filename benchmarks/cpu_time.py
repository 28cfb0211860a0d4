"""The CPU time and context switches of servers, by process and by thread."""
import contextlib
import glob
import os
import re
import subprocess
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import peers


def family(pid: int) -> Iterator[tuple[Path, list[str]]]:
    """The /proc directory and `stat` fields of a process and of each child, such as PostgreSQL's backends."""
    for path in Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            stat = path.read_text().rpartition(")")[2].split()
            if str(pid) in (path.parent.name, stat[1]):
                yield path.parent, stat


def with_children(pid: int) -> float:
    """The seconds of a process and its children, whether or not they still run."""
    return sum(int(ticks) for _, stat in family(pid) for ticks in stat[11:15]) / os.sysconf("SC_CLK_TCK")


def context_switches(pids: list[int]) -> Counter[str]:
    """Voluntary and involuntary ones, by live thread of the processes and their children."""
    switches: Counter[str] = Counter()
    for directory in (directory for pid in pids for directory, _ in family(pid)):
        for path in glob.glob(f"{directory}/task/*/status"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                switches[path] = sum(map(int, re.findall(r"ctxt_switches:\s*(\d+)", Path(path).read_text())))
    return switches


def of_java_threads(pid: int, patterns: dict[str, str]) -> dict[str, float]:
    """For each pattern, the seconds of the threads whose names match it."""
    dump = subprocess.check_output([peers.jdk("jcmd"), str(pid), "Thread.print"], text=True)
    threads = re.findall(r'(?m)^"(.*)".* cpu=([\d.]+)ms', dump)
    millis = {key: [float(cpu) for name, cpu in threads if re.search(pattern, name)] for key, pattern in patterns.items()}
    if missing := [key for key, values in millis.items() if not values]:
        raise RuntimeError(f"process {pid} has no thread for {missing}")
    return {key: sum(values) / 1000 for key, values in millis.items()}
