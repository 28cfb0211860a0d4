"""Errors of the connection name their remedy. Needs no cluster."""

import grpc

from varve_client._transport.failure import from_status


def test_http_server_is_named_as_a_possible_gateway():
    none = grpc.aio.Metadata()
    status = grpc.aio.AioRpcError(grpc.StatusCode.UNIMPLEMENTED, none, none, "Received http2 header with status: 404")

    assert "such as a gateway" in str(from_status("host:4709", status, {}))
