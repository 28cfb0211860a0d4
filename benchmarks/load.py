"""What measuring Varve and measuring its peers have in common."""
import json
import math
import os
import signal
import socket
import statistics
import sys
from typing import NamedTuple

import machine

# Multiplies the durations and sizes that have no flag. Tests make it tiny.
SCALE = float(os.environ.get("BENCHMARK_SCALE", "1"))
MAX_WARM_UP_RUNS = 12


def scaled(count):
    return math.ceil(count * SCALE)


def summary(values: list[float], form: str) -> str:
    return f"{statistics.median(values):{form}} ({min(values):{form}}–{max(values):{form}})"


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Load:
    """A `varve bench` that prints a line of JSON for each run. It is suspended between its turns, and so stays warm."""

    def __init__(self, process):
        self.process = process
        self.result()  # of its warm-up
        process.send_signal(signal.SIGSTOP)

    def result(self):
        for line in self.process.stdout:
            if line.startswith("{"):
                return json.loads(line)
        raise RuntimeError(f"the load has ended: {self.process.args}")

    def turn(self, runs=1):
        self.process.send_signal(signal.SIGCONT)
        self.result()  # of the run that was suspended
        results = [self.result() for _ in range(runs)]
        self.process.send_signal(signal.SIGSTOP)
        if any(result.get(count) for result in results for count in ("errors", "conflicts")):
            raise RuntimeError(f"not every operation succeeded: {results}")
        return results


class Shape(NamedTuple):
    """With no keys, every write creates one."""

    in_flight: int = 256
    keys: int = 8192
    logs: int = 1


class Driver:
    """The load client in peers/, which runs on request, and the processes of the servers that it loads."""

    def __init__(self, name, process, servers):
        self.name, self.process, self.servers = name, process, servers
        self.warm_shapes = set()

    def run(self, shape, seconds):
        print(*shape, math.ceil(seconds * 1000), file=self.process.stdin, flush=True)
        result = next((json.loads(line) for line in self.process.stdout if line.startswith("{")), None)
        if not result or result["errors"]:
            raise RuntimeError(f"the load of {self.name} has failed: {shape}, {result}")
        return result

    def warm_up(self, shape, seconds):
        """Repeats runs until two in a row are at most 5 % faster than the best before them."""
        if shape in self.warm_shapes:
            return
        rates, steady = [], False
        while not steady and len(rates) < scaled(MAX_WARM_UP_RUNS):
            rates.append(round(self.run(shape, seconds * SCALE)["ops_per_s"]))
            steady = len(rates) > 2 and max(rates[-2:]) <= 1.05 * max(rates[:-2])
        print(f"{self.name}, {shape}: {'steady' if steady else 'NOT steady'} after {rates}", file=sys.stderr)
        self.warm_shapes.add(shape)
        machine.cpu_seconds_at_rest(self.servers, 30 * SCALE)

    def turn(self, shape, seconds):
        """Compactions that outlast the run count as its CPU time, and do not slow the next turn."""
        before = machine.cpu_seconds(self.servers)
        result = self.run(shape, seconds)
        return {**result, "cpu_s": machine.cpu_seconds_at_rest(self.servers, 15 * SCALE) - before}
