"""The gRPC channels to the nodes."""

import asyncio
import logging
import os
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import grpc

from .._clock import monotonic
from .._errors import invalid

# Nodes limit the calls per connection, and gRPC would queue further ones silently.
_MAX_CALLS = 100
# Below the timeout of a first attempt. Keepalive takes longer than a call's default timeout to find a dead connection.
_SUSPECT_SECONDS = 2
_OPTIONS = {
    # Only this client knows which calls may be sent again.
    "grpc.enable_retries": 0,
    "grpc.use_local_subchannel_pool": 1,
    "grpc.enable_http_proxy": 0,
    "grpc.service_config_disable_resolution": 1,
    "grpc.keepalive_time_ms": 10_000,
    "grpc.keepalive_timeout_ms": 5_000,
    # Newer versions of gRPC wait this long for a keepalive response instead, by default a minute.
    "grpc.http2.ping_timeout_ms": 5_000,
    "grpc.http2.max_pings_without_data": 0,
    "grpc.max_receive_message_length": 64 << 20,
    # The defaults would leave a restarted or moved node unused for minutes.
    "grpc.initial_reconnect_backoff_ms": 100,
    "grpc.max_reconnect_backoff_ms": 500,
    "grpc.dns_min_time_between_resolutions_ms": 1_000,
}


def _is_not_poller_noise(record: logging.LogRecord) -> bool:
    """All event loops of a process share gRPC's poller, which raises two harmless errors.

    In older grpcio, a loop may find the wakeup socket empty. And a cancelled call may complete after its loop has
    closed, because gRPC offers no way to wait for it.
    """
    if not record.exc_info or "PollerCompletionQueue" not in str(record.msg):
        return True
    error = record.exc_info[1]
    return not isinstance(error, BlockingIOError) and str(error) != "Event loop is closed"


logging.getLogger("asyncio").addFilter(_is_not_poller_noise)


@dataclass(frozen=True, kw_only=True)
class Tls:
    """Enables TLS. Each field is the path of a PEM file, or its contents as bytes. Files are read once per client."""

    #: The authorities to trust; by default, gRPC's.
    ca: str | os.PathLike[str] | bytes | None = None
    #: The client's own certificate chain; needs `key`.
    certificate: str | os.PathLike[str] | bytes | None = None
    #: The certificate's private key.
    key: str | os.PathLike[str] | bytes | None = field(default=None, repr=False)


def _read_pem(tls: Tls, name: str) -> bytes | None:
    given = getattr(tls, name)
    if isinstance(given, str) and "-----BEGIN" in given:
        given = given.encode()
    try:
        pem = given if given is None or isinstance(given, bytes) else Path(given).read_bytes()
    except OSError as error:
        raise invalid(f"tls.{name}", str(error)) from error
    label = "PRIVATE KEY" if name == "key" else "CERTIFICATE"
    if pem is not None and f"{label}-----".encode() not in pem:
        raise invalid(f"tls.{name}", f"has no {label} in the PEM format")
    return pem


@dataclass
class Channel:
    address: str
    grpc: Any
    calls: int = 0
    #: When the node last sent anything, by `monotonic`.
    heard_at: float = 0
    #: Whether it takes no new calls, because its connection may be dead.
    retired: bool = False


class Channels:
    def __init__(self, tls: Tls | None) -> None:
        if tls is not None and not isinstance(tls, Tls):
            raise invalid("tls", f"must be a Tls, but is {type(tls).__name__}")
        # gRPC would abort the process.
        if tls and (tls.certificate is None) != (tls.key is None):
            raise invalid("tls", "needs both certificate and key, or neither")
        self._pems = [_read_pem(tls, name) for name in ("ca", "key", "certificate")] if tls else None
        self._open: list[Channel] = []
        self._closing: set[asyncio.Task[None]] = set()

    def take(self, address: str) -> Channel:
        """Counts a call on a channel that has capacity. The caller must `release` it."""
        for idle in [one for one in self._open if one.retired and not one.calls]:
            self._open.remove(idle)
            self._closing.add(closing := asyncio.create_task(idle.grpc.close()))
            closing.add_done_callback(self._closing.discard)
        usable = (one for one in self._open if one.address == address and one.calls < _MAX_CALLS and not one.retired)
        channel = next(usable, None)
        if channel is None:
            channel = Channel(address, self._connect(f"dns:///{address}"))
            self._open.append(channel)
        channel.calls += 1
        return channel

    def release(self, channel: Channel, began: float) -> None:
        """Retires a channel that was silent during a call, as after a NAT has forgotten a frozen process."""
        channel.calls -= 1
        # One that has never responded may still be connecting.
        channel.retired |= channel.heard_at > 0 and monotonic() - max(began, channel.heard_at) >= _SUSPECT_SECONDS

    def _connect(self, target: str) -> Any:
        if self._pems is None:
            return grpc.aio.insecure_channel(target, list(_OPTIONS.items()))
        return grpc.aio.secure_channel(target, grpc.ssl_channel_credentials(*self._pems), list(_OPTIONS.items()))

    async def close(self) -> None:
        while self._open:
            await self._open.pop().grpc.close()
        if self._closing:
            await asyncio.wait(self._closing)
