"""Shares: access to a source prefix through gateways."""

from dataclasses import KW_ONLY, dataclass
from typing import Literal, TypeAlias

from ._errors import invalid
from ._protocol import pb
from ._values import at_most_one, text

ShareAccess: TypeAlias = Literal["none", "read", "read_and_append"]

_ACCESS: dict[int, ShareAccess] = {
    pb.SHARE_ACCESS_NONE: "none",
    pb.SHARE_ACCESS_READ: "read",
    pb.SHARE_ACCESS_READ_AND_APPEND: "read_and_append",
}


@dataclass(frozen=True)
class Share:
    """Gives either a `user` or a `client` this `access`, or withdraws it, atomically with its append.

    A share is identified by its log, holder and prefix, and the newest one counts. Needs format level 7 and, with
    access tokens, the right `share`.
    """

    #: Ends in a separator, such as ``/``.
    prefix: str
    access: ShareAccess
    _: KW_ONLY
    #: Includes the issuer's `userPrefix`.
    user: str | None = None
    client: str | None = None

    @staticmethod
    def read(prefix: str, *, user: str | None = None, client: str | None = None) -> "Share":
        """Lets either a `user` or a `client` read the sources that start with `prefix`."""
        return Share(prefix, "read", user=user, client=client)

    @staticmethod
    def read_and_append(prefix: str, *, user: str | None = None, client: str | None = None) -> "Share":
        """Lets either a `user` or a `client` read and append to the sources that start with `prefix`."""
        return Share(prefix, "read_and_append", user=user, client=client)

    @staticmethod
    def withdraw(prefix: str, *, user: str | None = None, client: str | None = None) -> "Share":
        """Withdraws the share of exactly this `prefix` from either a `user` or a `client`, if there is one."""
        return Share(prefix, "none", user=user, client=client)


def to_holders(user: str | None = None, client: str | None = None) -> list[pb.ShareHolder]:
    holders = [] if user is None else [pb.ShareHolder(user=text("user", user))]
    if client is not None:
        holders.append(pb.ShareHolder(client=text("client", client)))
    if not holders:
        raise invalid("user", "pass a user or a client that is not None")
    return holders


def to_holder(user: str | None = None, client: str | None = None) -> pb.ShareHolder:
    at_most_one(user=user, client=client)
    return to_holders(user=user, client=client)[0]


def to_share(field: str, share: Share) -> pb.Share:
    if share.access not in _ACCESS.values():
        raise invalid(f"{field}.access", f"must be 'none', 'read' or 'read_and_append', but is {share.access!r}")
    return pb.Share(
        holder=to_holder(share.user, share.client),
        prefix=text(f"{field}.prefix", share.prefix),
        access=pb.ShareAccess.Value("SHARE_ACCESS_" + share.access.upper()),
    )


def from_access(access: int) -> ShareAccess:
    return _ACCESS.get(access, "none")


def from_share(share: pb.Share) -> Share:
    holder = share.holder
    return Share(share.prefix, from_access(share.access), user=holder.user or None, client=holder.client or None)
