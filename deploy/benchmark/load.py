"""What measuring Varve and measuring its peers have in common."""
import json
import signal
import socket


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Load:
    """A client that prints a line of JSON for each run. It is suspended between its turns, and so stays warm."""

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
