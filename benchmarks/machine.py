"""What this machine's disk and network take without any database, and what Linux counts."""
import os
import socket
import statistics
import subprocess
import tempfile
import time
from pathlib import Path

SECTOR_BYTES = 512


def sync_us(directory):
    """The median of writing 4 KiB to the end of a file and syncing it."""
    block = bytes(4096)
    with tempfile.TemporaryFile(dir=directory, buffering=0) as file:

        def extend():
            file.write(block)
            os.fdatasync(file)

        return median_us(extend)


def cpu_seconds(processes):
    """The user and system time of all their threads since they started."""
    stats = [Path(f"/proc/{process.pid}/stat").read_text().rpartition(")")[2].split() for process in processes]
    return sum(int(stat[11]) + int(stat[12]) for stat in stats) / os.sysconf("SC_CLK_TCK")


def cpu_seconds_at_rest(processes, timeout):
    """The same, once they use less than a quarter of a core or the timeout has passed."""
    interval, deadline = 0.25, time.monotonic() + timeout
    while True:
        before = cpu_seconds(processes)
        time.sleep(interval)
        if (now := cpu_seconds(processes)) - before < interval / 4 or time.monotonic() > deadline:
            return now


def has_disk(directory):
    return disk_counters(directory).exists()


def disk_counters(directory):
    device = os.stat(directory).st_dev
    return Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat")


def written_bytes_at_rest(directory):
    """Waits until the directory's disk takes less than 1 MiB in two seconds, and returns what it has taken in all."""

    def written():
        os.sync()
        return int(disk_counters(directory).read_text().split()[6]) * SECTOR_BYTES

    before = written()
    for _ in range(150):
        time.sleep(2)
        if (now := written()) - before < 1 << 20:
            return now
        before = now
    raise RuntimeError(f"the disk of {directory} has not come to rest in five minutes")


def round_trip_us():
    """The median of sending 128 B to another process and back, by TCP on loopback."""
    message = bytes(128)
    with socket.create_server(("127.0.0.1", 0)) as server, socket.create_connection(server.getsockname()) as near:
        with server.accept()[0] as far:
            for end in (near, far):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            echo = subprocess.Popen(["cat"], stdin=far, stdout=far)

        def exchange():
            near.sendall(message)
            near.recv(len(message), socket.MSG_WAITALL)

        try:
            return median_us(exchange)
        finally:
            echo.kill()
            echo.wait()


def median_us(operation):
    """Repeats it for two seconds, and ignores the earlier half of the times as a warm-up."""
    nanos = []
    end = time.monotonic_ns() + 2e9
    while (began := time.monotonic_ns()) < end:
        operation()
        nanos.append(time.monotonic_ns() - began)
    return statistics.median(nanos[len(nanos) // 2 :]) / 1e3
