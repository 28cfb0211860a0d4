"""Three Varve nodes on loopback, each a process that the launcher started."""
import contextlib
import json
import os
import re
import subprocess
import time


class Cluster:
    NODES = (1, 2, 3)

    def __init__(self, launcher, work, seconds):
        self.launcher, self.work, self.seconds = launcher, work, seconds
        self.processes = {}
        self.safepoints_read = {}
        self.targets = ",".join(map(self.address, self.NODES))
        self.environment = {"VARVE_MEMORY": "3GiB", **os.environ, "VARVE_TARGET": self.targets}
        members = [
            {"id": f"n{n}", "clientAddress": self.address(n), "peerAddress": f"127.0.0.1:51{n}1"} for n in self.NODES
        ]
        (work / "node.yaml").write_text(json.dumps({"members": members}))

    @staticmethod
    def address(node):
        return f"127.0.0.1:51{node}0"

    def varve(self, command):
        return subprocess.check_output([self.launcher, *command.split()], env=self.environment, text=True)

    def seconds_of(self, command):
        began = time.monotonic()
        self.varve(command)
        return time.monotonic() - began

    def bench(self, load, warmup=8):
        result = json.loads(self.varve(f"bench {load} --warmup {warmup} --seconds {self.seconds} --json"))
        if result["errors"] or result["conflicts"]:
            raise RuntimeError(f"not every operation succeeded: {result}")
        return result

    def followers(self):
        described = self.varve("cluster describe")
        return [n for n in self.NODES if f"leader n{n}" not in described]

    def restart(self, nodes):
        """Seconds from starting these nodes until all are ready and a `varve append` after that has ended."""
        self.settle()
        self.stop(nodes)
        began = time.monotonic()
        for n in nodes:
            self.processes[n] = self.spawn(f"node --config node.yaml --node-id n{n} --data n{n}", f"n{n}")
        for n in nodes:
            self.await_ready(self.processes[n], f"n{n}")
        self.varve(f"append --source start --type Started --target {self.address(nodes[0])}")
        return time.monotonic() - began

    def settle(self):
        """Lets nodes that have just started finish compiling."""
        if self.processes:
            time.sleep(3)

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
    def gateway(self):
        settings = {"listen": "127.0.0.1:5180", "targets": self.targets, "identity": {"mode": "open"}}
        (self.work / "gateway.yaml").write_text(json.dumps(settings))
        with self.spawn("gateway --config gateway.yaml", "gateway") as process:
            try:
                self.await_ready(process, "gateway")
                yield f"http://{settings['listen']}"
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
