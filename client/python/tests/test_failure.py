"""Errors of the connection name their remedy. Needs no cluster."""

import socket

import grpc
from conftest import eventually

from varve_client import Client, VarveError
from varve_client._transport.failure import from_status


def test_http_server_is_named_as_a_possible_gateway():
    none = grpc.aio.Metadata()
    status = grpc.aio.AioRpcError(grpc.StatusCode.UNIMPLEMENTED, none, none, "Received http2 header with status: 404")

    assert "such as a gateway" in str(from_status("host:4709", status, {}))


def test_connection_error_names_all_addresses_and_the_cause():
    def refusal():
        try:
            client.head(timeout=0.2)
        except VarveError as error:
            return "Connection refused" in str(error) and str(error)

    with socket.socket() as first, socket.socket() as second:
        for unused in (first, second):
            unused.bind(("127.0.0.1", 0))
        targets = ", ".join(sorted(f"127.0.0.1:{unused.getsockname()[1]}" for unused in (first, second)))
        with Client(targets) as client:
            assert f"(of {targets})" in eventually(refusal)
