"""A NAT forgets a connection without a reset, as while a serverless worker is frozen."""

import contextlib
import socket
import threading

from varve_client import Client, NewEvent
from varve_client._transport import channels


@contextlib.contextmanager
def forgetful_proxy(target):
    """Yields its address, and the sockets that it still forwards."""
    known, sockets = set(), []
    host, port = target.split(":")

    def copy(source, sink):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if source in known:
                    sink.sendall(data)

    def accept():
        with contextlib.suppress(OSError):
            while True:
                pair = listener.accept()[0], socket.create_connection((host, int(port)))
                known.update(pair)
                sockets.extend(pair)
                for ends in (pair, pair[::-1]):
                    threading.Thread(target=copy, args=ends, daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=accept, daemon=True).start()
        try:
            yield f"127.0.0.1:{listener.getsockname()[1]}", known
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            for one in sockets:
                one.close()


def test_retry_of_a_silent_call_uses_a_new_connection(client, settings, monkeypatch):
    # Keepalive would find the dead connection too, but only after a call's default timeout.
    monkeypatch.setitem(channels._OPTIONS, "grpc.keepalive_time_ms", 3_600_000)
    monkeypatch.setitem(channels._OPTIONS, "grpc.http2.bdp_probe", 0)
    client.append(NewEvent("a", "T"))
    with forgetful_proxy(settings["targets"].split(",")[0]) as (address, known):
        with Client(**settings | {"targets": address}, learn_addresses=False) as frozen:
            assert frozen.head() == 1
            for call in (lambda: len(list(frozen.read("a"))), frozen.head):
                known.clear()
                assert call() == 1
