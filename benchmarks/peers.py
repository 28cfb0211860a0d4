"""etcd and Kafka, each as three processes on loopback, under load from the client in peers/."""
import base64
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
import time
import uuid
from pathlib import Path

from load import Driver, listens

CLIENT = Path(__file__).resolve().parent / "peers"
ROOT = CLIENT.parents[1]
KAFKA = ROOT / "tests/kafka"
STARTER = ROOT / "client/spring-boot-starter"
START_LIMIT_SECONDS = 120

# For each node, its port for clients and its port for the other nodes.
ETCD_PORTS = {n: (5300 + 10 * n, 5301 + 10 * n) for n in (1, 2, 3)}
KAFKA_PORTS = {n: (5302 + 10 * n, 5303 + 10 * n) for n in (1, 2, 3)}

# A killed JVM would leave its statistics in the temporary directory.
JVM_FLAGS = ["-XX:+PerfDisableSharedMem", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"]
# The heap and the collector that Kafka's own start scripts choose.
KAFKA_JVM_FLAGS = ["-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20"]
KAFKA_JVM_FLAGS += ["-XX:InitiatingHeapOccupancyPercent=35", "-XX:+ExplicitGCInvokesConcurrent"]


class Peers:
    def __init__(self, work, names):
        """Exits with a message if a program is missing. The servers keep their data below `work` while they run."""
        self.work = Path(work).resolve()
        if "etcd" in names:
            require("etcd", "etcd-server")
        self.client_classes = build(CLIENT, ROOT / "pom.xml", *CLIENT.glob("src/**/*.java")) if names else None
        self.kafka_classes = build(KAFKA) if "kafka" in names else None

    @contextlib.contextmanager
    def etcd(self, mode):
        """`mode` is "write", "read" or "fixed-rate"."""
        with (
            self.cluster("etcd", ETCD_PORTS, etcd_command) as (addresses, servers),
            client("-cp", self.client_classes, "io.varve.peers.Main", f"etcd-{mode}", addresses) as process,
        ):
            yield Driver("etcd", process, servers)

    @contextlib.contextmanager
    def kafka(self):
        cluster_id = base64.urlsafe_b64encode(uuid.uuid4().bytes).decode().rstrip("=")
        with (
            self.cluster("kafka", KAFKA_PORTS, lambda n, home: self.format_kafka(n, home, cluster_id)) as (addresses, servers),
            client("-cp", self.client_classes, "io.varve.peers.Main", "kafka", addresses) as process,
        ):
            yield Driver("Kafka", process, servers)

    @contextlib.contextmanager
    def cluster(self, name, ports, command_of):
        """Starts the nodes with empty directories, and yields their addresses for clients and their processes."""
        if taken := [port for pair in ports.values() for port in pair if listens(port)]:
            raise RuntimeError(f"{name} needs ports that are in use: {taken}")
        with contextlib.ExitStack() as stack:
            home = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix=f"{name}-", dir=self.work)))
            commands = {home / f"n{n}.log": command_of(n, home) for n in ports}
            nodes = {}
            for log, command in commands.items():
                with open(log, "w") as output:
                    nodes[log] = stack.enter_context(running(command, stdout=output, stderr=output))
            deadline = time.monotonic() + START_LIMIT_SECONDS
            while not all(listens(port) for port, _ in ports.values()):
                check_alive(name, nodes)
                if time.monotonic() > deadline:
                    raise RuntimeError(f"{name} has not started within {START_LIMIT_SECONDS} s")
                time.sleep(0.1)
            yield ",".join(f"127.0.0.1:{port}" for port, _ in ports.values()), nodes.values()
            # Two nodes would have answered without an error, but with other figures.
            check_alive(name, nodes)

    def format_kafka(self, n, home, cluster_id):
        """Prepares a node's directory, and returns the command that starts the node."""
        file = home / f"n{n}.properties"
        file.write_text("".join(f"{key}={value}\n" for key, value in kafka_settings(n, home).items()))
        java = [jdk("java"), *JVM_FLAGS, "-cp", self.kafka_classes]
        run([*java, "kafka.tools.StorageTool", "format", f"--cluster-id={cluster_id}", "--config", file])
        return [*java, *KAFKA_JVM_FLAGS, "kafka.Kafka", file]


@contextlib.contextmanager
def varve_driver(cluster, main="VarveWrites", arguments=(), jars=(), jvm_flags=()):
    """The peers' load client, compiled against the Java client of the cluster's build."""
    home = cluster.launcher.parent
    lib = home / "lib" if (home / "lib").is_dir() else home / "deploy/target/varve/lib"
    classes = cluster.work / "driver"
    libraries = ":".join([f"{lib}/*", *jars])
    # A distribution lacks the starter, so javac compiles what a driver uses of it.
    sources = ["-sourcepath", f"{CLIENT}/src/main/java:{STARTER}/src/main/java", CLIENT / f"src/main/java/io/varve/peers/{main}.java"]
    run([jdk("javac"), "-proc:none", "-parameters", "-cp", libraries, "-d", classes, *sources])
    # As in the launcher.
    flags = [f"-Djava.library.path={lib}/native", "-Djava.util.concurrent.ForkJoinPool.common.parallelism=4"]
    with client(*flags, *jvm_flags, "-cp", f"{classes}:{libraries}", f"io.varve.peers.{main}", cluster.targets, *arguments) as process:
        yield Driver(cluster.work.name, process, cluster.processes.values())


def client(*arguments):
    return running([jdk("java"), *JVM_FLAGS, "-Xms512m", "-Xmx1g", *arguments], stdout=subprocess.PIPE, text=True)


def jdk(program):
    home = os.environ.get("JAVA_HOME")
    return require(os.path.join(home, "bin", program) if home else program, "default-jdk-headless")


def etcd_command(n, home):
    clients, members = (f"http://127.0.0.1:{port}" for port in ETCD_PORTS[n])
    flags = {
        "name": f"n{n}",
        "data-dir": home / f"n{n}",
        "listen-client-urls": clients,
        "advertise-client-urls": clients,
        "listen-peer-urls": members,
        "initial-advertise-peer-urls": members,
        "initial-cluster": ",".join(f"n{m}=http://127.0.0.1:{port}" for m, (_, port) in ETCD_PORTS.items()),
        # Nothing compacts the old versions, and at the default of 2 GiB etcd would refuse writes.
        "quota-backend-bytes": 8 << 30,
        "logger": "zap",
    }
    return ["etcd", *(f"--{flag}={value}" for flag, value in flags.items())]


def kafka_settings(n, home):
    clients, controllers = KAFKA_PORTS[n]
    return {
        "node.id": n,
        "process.roles": "broker,controller",
        "log.dirs": home / f"n{n}",
        "listeners": f"PLAINTEXT://127.0.0.1:{clients},CONTROLLER://127.0.0.1:{controllers}",
        "controller.listener.names": "CONTROLLER",
        "controller.quorum.voters": ",".join(f"{m}@127.0.0.1:{port}" for m, (_, port) in KAFKA_PORTS.items()),
        # A topic that the producer created would not be flushed.
        "auto.create.topics.enable": "false",
    }


def build(module, *sources):
    """Returns a Maven module's class path. Builds it first if its pom.xml or a source is newer than the last build."""
    pom, listing = module / "pom.xml", module / "target/class-path"
    if not listing.exists() or any(file.stat().st_mtime > listing.stat().st_mtime for file in (pom, *sources)):
        maven = [require("mvn", "maven"), "-B", "-q", "-Dstyle.color=never", "-f", pom]
        print(f"building {module.relative_to(ROOT)} …", file=sys.stderr)
        listing.unlink(missing_ok=True)
        run([*maven, "compile", "dependency:build-classpath", "-DincludeScope=runtime", f"-Dmdep.outputFile={listing}"])
    return f"{module / 'target/classes'}:{listing.read_text()}"


def package(module):
    """Builds a module that the distribution lacks, and returns its target directory."""
    print(f"building {module} …", file=sys.stderr)
    run([require("mvn", "maven"), "-B", "-q", "-f", ROOT / "pom.xml", "-Dmaven.test.skip=true", "-pl", module, "-am", "package"])
    return ROOT / module / "target"


def require(program, package):
    return shutil.which(program) or sys.exit(f"{program} is missing. On Debian: apt-get install {package}")


def run(command):
    """Shows the command's output only if it fails."""
    ended = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if ended.returncode != 0:
        raise RuntimeError(f"{command[0]} failed:\n{ended.stdout}")


@contextlib.contextmanager
def running(command, **streams):
    process = subprocess.Popen(command, stdin=subprocess.PIPE, **streams)
    try:
        yield process
    finally:
        # No server's data is used again.
        process.kill()
        process.communicate()


def check_alive(name, nodes):
    for log, process in nodes.items():
        if process.poll() is not None:
            raise RuntimeError(f"{name}'s node {log.stem} ended with {process.returncode}:\n{log.read_text()[-4000:]}")
