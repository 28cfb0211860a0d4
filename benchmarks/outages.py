"""The parts of `recovery` that offer a fixed rate: the time to recover from a fault, and leader changes under saturation."""
import argparse
import contextlib
import itertools
import json
import math
import os
import re
import signal
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from load import MAX_WARM_UP_RUNS, SCALE, Driver, scaled, summary
from peers import ETCD_PORTS, Peers, require, running, varve_driver
from varve_cluster import ADMIN, Cluster

# The usual load, as a share of the capacity.
UTILIZATION = 0.3
# A recovery begins with the first of this many consecutive seconds at 90 % of the offered rate.
STEADY_SECONDS = 5
RECOVERY_LIMIT_SECONDS = 60
CALL_TIMEOUT_SECONDS = 10


class Counts(NamedTuple):
    """Of the writes that started since the last offer. An older backlog's acknowledgements are no recovery."""

    started: int
    succeeded: int


class System:
    """Three servers and their FixedRateDriver."""

    def __init__(self, name: str, driver: Driver, admin_addresses: list[str], leads: str) -> None:
        """`leads` is the line in the leader's metrics that the other servers lack."""
        self.name, self.load, self.leads = name, driver.process, leads
        self.servers = dict(zip(admin_addresses, driver.servers, strict=True))
        self.capacity = 0.0
        for _ in range(scaled(MAX_WARM_UP_RUNS)):
            self.measure_capacity()

    def ask(self, command: str, argument: float) -> Any:
        print(command, math.ceil(argument), file=self.load.stdin, flush=True)
        for line in self.load.stdout:
            if line.startswith("{"):
                return json.loads(line)
        raise RuntimeError(f"the load of {self.name} has ended")

    def measure_capacity(self) -> None:
        result = self.ask("capacity", 1000 * max(1, 5 * SCALE))
        if result["errors"]:
            raise RuntimeError(f"{self.name} fails without a fault: {result}")
        self.capacity = result["ops_per_s"]

    def offer(self, share: float) -> None:
        """Offers this share of the capacity from now on."""
        self.ask("rate", share * self.capacity)

    def counts(self) -> Counts:
        return Counts(**self.ask("count", 0))

    def seconds_to_recover(self) -> float:
        """Offers the usual load. Returns infinity if the limit passes."""
        self.offer(UTILIZATION)
        began, before, steady = time.monotonic(), 0, 0
        for second in range(1, RECOVERY_LIMIT_SECONDS + STEADY_SECONDS + 1):
            time.sleep(max(0, began + second - time.monotonic()))
            total = self.counts().succeeded
            steady = steady + 1 if total - before >= 0.9 * UTILIZATION * self.capacity else 0
            if steady == STEADY_SECONDS:
                return second - STEADY_SECONDS
            before = total
        return math.inf

    def leader(self) -> str | None:
        """Returns its admin address, unless an election is in progress."""
        leaders = [address for address in self.servers if self.leads in metrics(address).splitlines()]
        return leaders[0] if len(leaders) == 1 else None


def metrics(address: str) -> str:
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(f"http://{address}/metrics", timeout=60) as response:
        return str(response.read().decode())


@contextlib.contextmanager
def varve(cluster: Cluster) -> Iterator[System]:
    with varve_driver(cluster, "VarveAppends") as driver:
        addresses = [cluster.address(n, ADMIN) for n in cluster.processes]
        yield System("Varve", driver, addresses, 'varve_raft_role{role="leader"} 1')


@contextlib.contextmanager
def etcd(peers: Peers) -> Iterator[System]:
    with peers.etcd("fixed-rate") as driver:
        addresses = [f"127.0.0.1:{port}" for port, _ in ETCD_PORTS.values()]
        yield System("etcd", driver, addresses, "etcd_server_is_leader 1")


def pause(system: System) -> float:
    try:
        for server in system.servers.values():
            server.send_signal(signal.SIGSTOP)
        time.sleep(12 * SCALE)
    finally:
        for server in system.servers.values():
            server.send_signal(signal.SIGCONT)
    return system.seconds_to_recover()


def slow_disk(system: System) -> float:
    """Uses ptrace, because LD_PRELOAD does not see the system calls of a Go program."""
    leader = system.leader()
    if not leader:
        raise RuntimeError(f"{system.name} has no leader")
    command = [require("strace", "strace"), "-f", "-qq", "-p", str(system.servers[leader].pid)]
    command += ["-e", "signal=none", "-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:delay_enter=3s"]
    with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as tracer:
        try:
            seconds = system.seconds_to_recover()
        finally:
            tracer.terminate()
        if "(DELAYED)" not in (trace := tracer.communicate()[1]):
            raise RuntimeError(f"no fsync of {system.name} was delayed: {trace}")
    return seconds


def overload(system: System) -> float:
    seconds = 30 * SCALE
    system.offer(3)
    time.sleep(seconds)
    # The load generator shares the processors, and may fall short.
    offered = system.counts().started / seconds
    print(f"{system.name} was offered {offered / system.capacity:.1f} times its capacity", file=sys.stderr)
    return system.seconds_to_recover()


FAULTS: dict[str, Callable[[System], float]] = {"pause": pause, "slow-disk": slow_disk, "overload": overload}


def measure(system: System, fault: str) -> float:
    system.measure_capacity()
    if system.seconds_to_recover() == math.inf:
        raise RuntimeError(f"{system.name} does not sustain the usual load without a fault")
    seconds = FAULTS[fault](system)
    print(f"{fault}, {system.name}: {seconds} s; capacity {system.capacity:.0f} a second", file=sys.stderr)
    system.offer(0)
    # Lets a slow node catch up, and any backlog expire.
    time.sleep(CALL_TIMEOUT_SECONDS * SCALE)
    return seconds


def outages(cluster: Cluster, given: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        systems = [stack.enter_context(varve(cluster))]
        if given.peers:
            systems.append(stack.enter_context(etcd(Peers(cluster.work, given.peers))))
        results: dict[str, list[float]] = {}
        for _, fault, system in itertools.product(range(given.rounds), given.faults, systems):
            results.setdefault(f"{fault}, {system.name}", []).append(measure(system, fault))
    for name, seconds in results.items():
        print(f"{name}, s: {summary(seconds, '.0f')}")


def term(system: System) -> int:
    return max(int(re.findall(r"(?m)^varve_raft_term (\d+)", metrics(address))[0]) for address in system.servers)


def saturation(cluster: Cluster, given: argparse.Namespace) -> None:
    with varve(cluster) as system, contextlib.ExitStack() as hogs:
        first_term, leaders = term(system), [system.leader()]
        for _ in os.sched_getaffinity(0):
            hogs.enter_context(running([sys.executable, "-c", "while True: pass"]))
        system.offer(2)
        began = time.monotonic()
        while time.monotonic() - began < given.seconds:
            time.sleep(2)
            leaders.append(system.leader())
        offered, rate = (count / (time.monotonic() - began) for count in system.counts())
        changes = sum(old != new for old, new in itertools.pairwise(filter(None, leaders)))
        print(f"appends a second: {rate:.0f} of {offered:.0f} offered; capacity: {system.capacity:.0f}")
        print(f"leader changes: {changes}; new terms: {term(system) - first_term}")
