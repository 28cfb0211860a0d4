"""etcd and Kafka, started and loaded by the peers' harness."""
import contextlib
import json
import os
import subprocess
import time

from load import Load, listens


class Peers:
    def __init__(self, home, seconds):
        self.home, self.seconds = home, seconds
        self.java = os.path.join(os.environ["JAVA_HOME"], "bin/java") if "JAVA_HOME" in os.environ else "java"

    def etcd(self, mode, in_flight):
        return self.loaded("etcd", f"EtcdBench mode={mode} jitwarm=25", in_flight)

    def kafka(self, in_flight):
        return self.loaded("kafka", "KafkaBench mode=write durable=1 linger=5 jitwarm=60", [in_flight])

    @contextlib.contextmanager
    def loaded(self, peer, client, in_flight):
        runs = ",".join(map(str, [in_flight[0], *in_flight]))
        try:
            self.script(peer, "wipe")
            self.script(peer, "start")
            with self.client(f"{client} size=128 conc={runs} reps=1000 secs={self.seconds}") as process:
                yield Load(process)
        finally:
            self.script(peer, "stop")

    def sync_and_round_trip_us(self):
        """The median of a sync that extends a file, plus that of a round trip on loopback."""
        with self.client("Phys mode=tcpserver port=5190") as server:
            sync = self.median_us("Phys mode=fsync")
            while server.poll() is None and not listens(5190):
                time.sleep(0.1)
            return sync + self.median_us("Phys mode=tcp port=5190")

    def median_us(self, client):
        with self.client(f"{client} reps=1 secs=1") as process:
            return json.loads(process.stdout.readlines()[-1])["p50_us"]

    def script(self, peer, action):
        environment = {**os.environ, "JAVA": self.java}
        subprocess.run([self.home / f"{peer}.sh", action], env=environment, stdout=subprocess.DEVNULL, check=True)

    @contextlib.contextmanager
    def client(self, arguments):
        command = [self.java, "-Xms512m", "-Xmx1g", "-cp", "harness/target/classes:harness/target/lib/*"]
        command += f"peers.{arguments}".split()
        with subprocess.Popen(command, cwd=self.home, stdout=subprocess.PIPE, text=True) as process:
            try:
                yield process
            finally:
                process.kill()
