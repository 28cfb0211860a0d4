"""Tracks the nodes' addresses."""

import random
import re
from collections.abc import Sequence
from typing import Any

from .._clock import monotonic
from .._collections import texts
from .._errors import invalid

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
        # Whether each node lags, according to its last response.
        self._lagging: dict[str, bool] = {}

    def any(self) -> str:
        return self.addresses[0]

    def leader_or_any(self) -> str:
        return self.leader if self.leader and not self._failed_recently(self.leader) else self.any()

    def choose(self, at_leader: bool) -> str:
        return self.leader_or_any() if at_leader else self.any()

    def name_of(self, address: str) -> str:
        """Names a node for an error message, with the others that the client tries."""
        return f"{address} (of {', '.join(sorted(self.addresses))})" if len(self.addresses) > 1 else address

    def failed(self, address: str) -> None:
        """Turns to the next node, but to a lagging one only if all others have failed recently."""
        if address == self.leader:
            self.leader = None
        if address in self.addresses:
            in_use = address == self.any()
            self.addresses.remove(address)
            self.addresses.append(address)
            self._avoid_until[address] = monotonic() + _AVOID_SECONDS
            better = [one for one in self.addresses if not self.is_lagging(one) and not self._failed_recently(one)]
            if in_use and better:
                self._use(better[0])

    def learn_lag(self, address: str, headers: dict[str, str]) -> None:
        if reported := headers.get("varve-lagging"):
            self._lagging[address] = reported == "true"

    def is_lagging(self, address: str) -> bool:
        return self._lagging.get(address) is True

    def is_up_to_date(self, address: str) -> bool:
        """Whether a node has said that it does not lag. One of a release before 0.6 says neither."""
        return self._lagging.get(address) is False

    def replace_if_lagging(self, replacement: str) -> None:
        """Replaces the node in use if it lags."""
        if self.is_lagging(self.any()):
            self._use(replacement)

    def _use(self, address: str) -> None:
        self.addresses = list(dict.fromkeys([address, *self.addresses]))

    def _failed_recently(self, address: str) -> bool:
        return monotonic() <= self._avoid_until.get(address, 0)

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
