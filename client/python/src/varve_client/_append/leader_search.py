"""Finds the node to append to."""

import asyncio
from typing import NamedTuple

from .._clock import monotonic
from .._errors import UnavailableError, VarveError
from .._protocol import pb, rpc
from .._transport.calls import UnaryCall
from .._transport.cluster import FIRST_ATTEMPT, Cluster
from .._transport.failure import RETRIABLE

# How long to wait for the leader once another node has responded.
_LEADER_WAIT = 0.25


class Found(NamedTuple):
    address: str
    leads: bool
    head: pb.GetHeadResponse


async def find_leader(cluster: Cluster, log: str, avoid: str = "") -> Found:
    """Asks all nodes at once. Returns the one that names itself the leader, or else any that responds."""
    # Without an identity: a restored log still knows the appends of its predecessor.
    request = pb.GetHeadRequest(log=log, consistency=pb.ReadConsistency(local=True))
    asked = {avoid}
    calls: dict[asyncio.Task[pb.GetHeadResponse | VarveError], UnaryCall[pb.GetHeadResponse]] = {}
    best: Found | None = None
    failure: VarveError = UnavailableError("no other node is known")
    deadline = monotonic() + 2 * FIRST_ATTEMPT
    try:
        while monotonic() < deadline and not (best and best.leads):
            for address in set(cluster.nodes.addresses) - asked:
                asked.add(address)
                call = UnaryCall(cluster, address, rpc.GetHead, request, FIRST_ATTEMPT)
                calls[asyncio.create_task(_outcome(call))] = call
            if not calls:
                break
            done, _ = await asyncio.wait(calls, timeout=deadline - monotonic(), return_when=asyncio.FIRST_COMPLETED)
            for task in done:
                call = calls.pop(task)
                outcome = failure if task.cancelled() else task.result()
                if isinstance(outcome, VarveError):
                    # A rejection says more than a node that is down.
                    failure = outcome if isinstance(failure, RETRIABLE) else failure
                # A node that knows no leader may be partitioned from the others.
                elif not best or (call.leader and not best.leads):
                    best = Found(call.address, call.leader == call.address, outcome)
                    deadline = min(deadline, monotonic() + _LEADER_WAIT)
    finally:
        for call in calls.values():
            call.end()
    if not best:
        raise failure
    return best


async def _outcome(call: UnaryCall[pb.GetHeadResponse]) -> pb.GetHeadResponse | VarveError:
    try:
        return await call.response()
    except VarveError as error:
        return error
