"""Which addresses a client may learn from a list of members. Nothing here does I/O, except through `resolve`."""

import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from ipaddress import IPv4Address, IPv6Address, ip_address
from typing import Any

from .._http.network import Origin
from .._http.wire import endpoint_of

Resolver = Callable[[str], Sequence[str]]
"""Returns the IP addresses of a name, or none if the lookup fails."""
_IP = IPv4Address | IPv6Address

_ADDRESS = re.compile(r"(?:(https?)://)?([a-z0-9_.-]+|\[[0-9a-f:.]+]):([1-9][0-9]{0,4})")


@dataclass(frozen=True)
class Members:
    """What a client knows of its cluster's members."""

    cluster_id: str
    tag: str
    """The value of the header Raftd-Members for this list."""
    index: int
    """A higher one is newer."""
    learned: tuple[str, ...] = ()
    """The addresses of the members that have no given address of their own."""
    listed: frozenset[str] = frozenset()
    """The given addresses that lead to a member."""
    departed: frozenset[str] = frozenset()
    """The given addresses that led to a member in an earlier list, and no longer do."""


class Rules:
    """For one list, since it caches its lookups. `is_allowed` says whether the client could be given an address."""

    def __init__(self, given: Sequence[str], is_allowed: Callable[[str], bool], resolve: Resolver):
        self._given = given
        self._is_allowed = is_allowed
        self._resolve = cache(resolve)

    def members(self, document: Mapping[str, Any], source: str, known: Members | None) -> Members | None:
        """What `source` has sent for `/v1/members`. None if nothing may be learned from that address.

        Raises ValueError, LookupError or TypeError for a malformed or incomplete document."""
        cluster_id, tag, index = document["cluster_id"], document["tag"], document["index"]
        if not (isinstance(cluster_id, str) and cluster_id and isinstance(tag, str) and isinstance(index, int)):
            raise TypeError("the list of members is malformed")
        urls = {each["node_id"]: url for each in document["members"] if (url := _url_of(each["client_address"]))}
        if known is not None and known.cluster_id != cluster_id:
            known = None
        if source in self._given:
            if not any(
                each["node_id"] == document["node_id"] and each["client_address"] for each in document["members"]
            ):
                raise LookupError("the node has not announced its client address yet")
            # Otherwise it is a proxy or a tunnel, and the members' own addresses may mean something else here.
            if (own := urls.get(document["node_id"])) is None or not self._leads_to(source, own):
                return None
        elif known is None:
            return None
        advertised = list(dict.fromkeys(urls.values()))
        targets = {given: [url for url in advertised if self._leads_to(given, url)] for given in self._given}
        listed = frozenset(given for given in self._given if targets[given])
        # A name for several members cannot choose among them.
        covered = {each[0] for each in targets.values() if len(each) == 1}.union(self._given)
        learned = tuple(url for url in advertised if url not in covered and self._may_learn(url, source))
        departed = (known.listed | known.departed) - listed if known and (listed or learned) else frozenset()
        return Members(cluster_id, tag, index, learned, listed, departed)

    def _leads_to(self, given: str, advertised: str) -> bool:
        endpoint = endpoint_of(given)
        one, other = endpoint.origin, endpoint_of(advertised).origin
        if endpoint.path or one.port != other.port or one.uses_tls != other.uses_tls:
            return False
        return one.host == other.host or not self._ips(one).isdisjoint(self._ips(other))

    def _may_learn(self, url: str, source: str) -> bool:
        origin, sender = endpoint_of(url).origin, endpoint_of(source).origin
        if (sender.uses_tls and not origin.uses_tls) or not self._is_allowed(url):
            return False
        ips = self._ips(origin)
        if any(ip.is_unspecified for ip in ips):
            return False
        if any(ip.is_loopback for ip in ips):
            return {ip.is_loopback for ip in self._ips(sender)} == {True}
        return True

    def _ips(self, origin: Origin) -> set[_IP]:
        try:
            ips = [ip_address(origin.host)]
        except ValueError:
            # RFC 6761 reserves these names, whatever a resolver says.
            is_local = origin.host.rstrip(".").rpartition(".")[2] == "localhost"
            ips = list(map(ip_address, ("127.0.0.1", "::1") if is_local else self._resolve(origin.host)))
        return {getattr(ip, "ipv4_mapped", None) or ip for ip in ips}


def _url_of(address: object) -> str | None:
    """None unless it is a host and a port, with an optional scheme."""
    if not isinstance(address, str) or not (match := _ADDRESS.fullmatch(address.lower())):
        return None
    url = f"{match[1] or 'http'}://{match[2]}:{match[3]}"
    try:
        endpoint_of(url)
    except ValueError:
        return None
    return url
