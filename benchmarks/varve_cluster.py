"""Varve nodes on loopback, each a process that the launcher started."""
import contextlib
import json
import os
import re
import subprocess
import time
from pathlib import Path
from typing import NamedTuple

from load import SCALE, Load, listens

# A gRPC message with an AppendRequest: one event of the source "s" and the type "T".
APPEND = bytes.fromhex("000000000a 1a08 0a06 0a0173 120154")
START_LIMIT_SECONDS = 120
# The last digit of a node's ports.
CLIENTS, PEERS, ADMIN = 0, 1, 2


def peak_mib(process):
    return int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{process.pid}/status").read_text())[1]) >> 10


class Gateway(NamedTuple):
    url: str
    process: subprocess.Popen[str]


class Cluster:
    def __init__(self, launcher, work, seconds, first_port=5100, nodes=3):
        """The cluster uses ports from `first_port` to 80 above it."""
        self.NODES = tuple(range(1, nodes + 1))
        self.launcher, self.work, self.seconds, self.first_port = launcher, work, seconds, first_port
        self.gateway_url = f"http://127.0.0.1:{first_port + 80}"
        self.processes = {}
        self.safepoints_read = {}
        self.targets = ",".join(map(self.address, self.NODES))
        self.environment = {"VARVE_MEMORY": "3GiB", **os.environ, "VARVE_TARGET": self.targets}
        members = [
            {"id": f"n{n}", "clientAddress": self.address(n), "peerAddress": self.address(n, PEERS)} for n in self.NODES
        ]
        (work / "node.yaml").write_text(json.dumps({"members": members}))

    def address(self, node, service=CLIENTS):
        return f"127.0.0.1:{self.first_port + 10 * node + service}"

    def varve(self, command):
        return subprocess.check_output([self.launcher, *command.split()], env=self.environment, text=True)

    def seconds_of(self, command):
        began = time.monotonic()
        self.varve(command)
        return time.monotonic() - began

    def measure(self, command):
        """Returns its seconds, its peak resident set in MiB, and its output."""
        began = time.monotonic()
        process = self.spawn(command, "command")
        printed = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
        if status != 0:
            raise RuntimeError(f"{command}: {printed}{(self.work / 'command.log').read_text()}")
        return time.monotonic() - began, usage.ru_maxrss >> 10, printed

    @contextlib.contextmanager
    def load(self, scenario, warmup):
        command = f"bench {scenario} --warmup {warmup * SCALE} --seconds {self.seconds} --runs 1000 --deadline 600 --json"
        with subprocess.Popen(
            [self.launcher, *command.split()], env=self.environment, stdout=subprocess.PIPE, text=True
        ) as process:
            try:
                yield Load(process)
            finally:
                process.kill()

    def warm_up(self, scenario, seconds):
        self.varve(f"bench {scenario} --warmup 0 --seconds {seconds * SCALE}")

    def head(self):
        return json.loads(self.varve("head --json"))["head"]

    def followers(self):
        described = self.varve("cluster describe")
        return [n for n in self.NODES if f"leader n{n}" not in described]

    def start(self, n):
        command = f"node --config node.yaml --node-id n{n} --data n{n} --set adminListen={self.address(n, ADMIN)}"
        self.processes[n] = self.spawn(command, f"n{n}")

    def metric(self, node, name):
        """Its values on a node, by their labels."""
        text = subprocess.check_output(["curl", "-sf", "--noproxy", "*", f"http://{self.address(node, ADMIN)}/metrics"], text=True)
        return {labels: float(value) for labels, value in re.findall(rf"(?m)^{name}(\{{.*\}}|) (\S+)$", text)}

    def restart(self, nodes):
        """Seconds from starting these nodes until the first of them has answered an append."""
        self.settle()
        self.stop(nodes)
        began = time.monotonic()
        for n in nodes:
            self.start(n)
        while not self.appends(nodes[0]) and self.processes[nodes[0]].poll() is None:
            if time.monotonic() - began > START_LIMIT_SECONDS:
                raise RuntimeError(f"n{nodes[0]} has answered no append within {START_LIMIT_SECONDS} s")
            time.sleep(0.05)
        seconds = time.monotonic() - began
        for n in nodes:
            self.await_ready(self.processes[n], f"n{n}")
        return seconds

    def appends(self, node):
        """Tries one, with curl: another JVM would take a processor from the starting node."""
        host, port = self.address(node).split(":")
        if not listens(int(port)):
            return False
        command = ["curl", "-s", "--noproxy", "*", "--http2-prior-knowledge", "-D", "-", "--data-binary", "@-"]
        command += ["--max-time", "30", "-H", "content-type: application/grpc", "-H", "te: trailers"]
        command += [f"http://{host}:{port}/varve.v1.LogService/Append"]
        return b"grpc-status: 0" in subprocess.run(command, input=APPEND, stdout=subprocess.PIPE).stdout

    def settle(self):
        """Lets nodes that have just started finish compiling."""
        if self.processes:
            time.sleep(3 * SCALE)

    def spawn(self, command, name):
        flags = f"{os.environ.get('VARVE_JAVA_OPTS', '')} -Xlog:safepoint:file={name}-%p.safepoints"
        with open(self.work / f"{name}.log", "w") as log:
            return subprocess.Popen(
                [self.launcher, *command.split()],
                cwd=self.work,
                env={**self.environment, "VARVE_JAVA_OPTS": flags},
                stdout=subprocess.PIPE,
                stderr=log,
                text=True,
            )

    def await_ready(self, process, name):
        if not any(line.startswith("ready ") for line in process.stdout):
            raise RuntimeError(f"{name} ended:\n{(self.work / f'{name}.log').read_text()}")

    def longest_safepoint(self):
        """Of any node since the last call, in milliseconds."""
        longest = 0
        for log in self.work.glob("n*.safepoints"):
            nanos = [int(total) for total in re.findall(r"Total: (\d+) ns", log.read_text())]
            longest = max([longest, *nanos[self.safepoints_read.get(log, 0) :]])
            self.safepoints_read[log] = len(nanos)
        return longest / 1e6

    @contextlib.contextmanager
    def gateway(self, identity=None, number=0):
        """Without `identity` settings, the gateway is open."""
        listen, name = f"127.0.0.1:{self.first_port + 80 - 2 * number}", f"gateway{number}"
        settings = {"listen": listen, "targets": self.targets, "identity": identity or {"mode": "open"}}
        (self.work / f"{name}.yaml").write_text(json.dumps(settings))
        with self.spawn(f"gateway --config {name}.yaml", name) as process:
            try:
                self.await_ready(process, name)
                yield Gateway(f"http://{listen}", process)
            finally:
                process.terminate()

    def stop(self, nodes):
        stopping = [self.processes.pop(n) for n in nodes if n in self.processes]
        for process in stopping:
            process.terminate()
        for process in stopping:
            process.wait()

    def close(self):
        self.stop(self.NODES)
