"""Tracks the nodes' addresses."""

import random
import re
from collections.abc import Sequence
from time import monotonic
from typing import Any

from .._errors import invalid
from .._values import texts

_MAX_ADDRESSES = 64
# For so long, a node that failed is not preferred just because others name it the leader.
_AVOID_SECONDS = 30
_ADDRESS = re.compile(r"(?:[\w.-]+|\[[\da-fA-F:.]+\]):(\d+)", re.ASCII)


def _is_address(address: str) -> bool:
    match = _ADDRESS.fullmatch(address)
    return match is not None and 0 < int(match[1]) < 65_536


class Nodes:
    """The known addresses, with the one in use first, and the reported leader."""

    def __init__(self, targets: str | Sequence[str], learn_addresses: bool) -> None:
        self._targets = [
            one.strip() for one in texts("targets", targets.split(",") if isinstance(targets, str) else targets)
        ]
        if not self._targets or not all(map(_is_address, self._targets)):
            raise invalid("targets", f"must be one or more of HOST:PORT, but is {targets!r}")
        # Clients with the same targets should not all read from the first.
        self.addresses = random.sample(sorted(set(self._targets)), len(set(self._targets)))
        self.leader: str | None = None
        self._learn_addresses = learn_addresses
        self._members_version = -1
        self._avoid_until: dict[str, float] = {}

    def any(self) -> str:
        return self.addresses[0]

    def leader_or_any(self) -> str:
        return self.leader if self.leader and monotonic() > self._avoid_until.get(self.leader, 0) else self.any()

    def failed(self, address: str) -> None:
        if address == self.leader:
            self.leader = None
        if address in self.addresses:
            self.addresses.remove(address)
            self.addresses.append(address)
            self._avoid_until[address] = monotonic() + _AVOID_SECONDS

    def learn(self, headers: dict[str, Any]) -> str | None:
        """Learns from a response's headers, and returns the leader that they name."""
        if not self._learn_addresses:
            return None
        version, _, named = headers.get("varve-members", "").partition(" ")
        # Only the newest list counts: a partitioned node reports an older one.
        if version.isdigit() and int(version) > self._members_version:
            self._members_version = int(version)
            members = [*self._targets, *filter(_is_address, named.split(",")[:_MAX_ADDRESSES])]
            self.addresses = list(dict.fromkeys([*(one for one in self.addresses if one in members), *members]))
        leader: str = headers.get("varve-leader", "")
        if leader not in self.addresses:
            if not _is_address(leader) or len(self.addresses) >= _MAX_ADDRESSES:
                return None
            self.addresses.append(leader)
        self.leader = leader
        return leader
