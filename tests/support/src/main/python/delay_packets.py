"""Delays every packet that iptables sends to NFQUEUE 0. Unlike netem, this works on kernels built without it.

The argument is the delay in milliseconds. Exits when standard input closes.
"""
import select
import socket
import struct
import sys
import time
from collections import deque

# From linux/netlink.h and linux/netfilter/nfnetlink_queue.h.
NETLINK_NETFILTER, NLM_F_REQUEST = 12, 1
MSG_PACKET, MSG_VERDICT, MSG_CONFIG = 0x300, 0x301, 0x302
CFG_CMD, CFG_PARAMS, VERDICT_HDR = 1, 2, 2
CMD_BIND, COPY_META, NF_ACCEPT = 1, 1, 1
# The id follows the netlink, netfilter and attribute headers.
PACKET_ID = slice(24, 28)


def message(kind: int, attribute: int, value: bytes) -> bytes:
    body = bytes(4) + struct.pack("=HH", 4 + len(value), attribute) + value
    return struct.pack("=IHH8x", 16 + len(body), kind, NLM_F_REQUEST) + body


def main() -> None:
    delay = int(sys.argv[1]) / 1000
    kernel = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)
    kernel.send(message(MSG_CONFIG, CFG_CMD, struct.pack("!B3x", CMD_BIND)))
    kernel.send(message(MSG_CONFIG, CFG_PARAMS, struct.pack("!4xB3x", COPY_META)))
    held: deque[tuple[float, bytes]] = deque()
    while True:
        timeout = max(0, held[0][0] - time.monotonic()) if held else None
        readable, _, _ = select.select([kernel, sys.stdin], [], [], timeout)
        if sys.stdin in readable:
            return
        if readable:
            received = kernel.recv(4096)
            if struct.unpack_from("=H", received, 4)[0] != MSG_PACKET:
                sys.exit(f"unexpected netlink message: {received.hex()}")
            held.append((time.monotonic() + delay, received[PACKET_ID]))
        while held and held[0][0] <= time.monotonic():
            kernel.send(message(MSG_VERDICT, VERDICT_HDR, struct.pack("!I", NF_ACCEPT) + held.popleft()[1]))


main()
