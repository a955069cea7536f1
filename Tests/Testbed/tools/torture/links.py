"""The links between the nodes: the sum of the faults under way."""

import subprocess
from dataclasses import dataclass, field, replace
from itertools import permutations

from testbed.links import CLUSTER_PORT, HUB, Link, Network
from testbed.node import Node

Pair = tuple[str, str]
REJECTION = f"ip saddr != {HUB} tcp dport {CLUSTER_PORT} reject with tcp reset"


@dataclass
class LinkFault:
    """One fault's share. Pairs are of a sender and a recipient."""

    held: set[Pair] = field(default_factory=set)
    """Connections open, but their bytes arrive only when the fault ends."""
    swallowed: set[Pair] = field(default_factory=set)
    """No packet arrives."""
    unplugged: set[str] = field(default_factory=set)
    refused: set[str] = field(default_factory=set)
    """Nodes whose ports refuse the connections of peers."""
    delays: dict[Pair, float] = field(default_factory=dict)
    """In seconds. Up to half as much is added at random."""


class Links:
    def __init__(self, nodes: list[Node], network: Network, link: Link):
        """`link` applies where there is no fault."""
        self._sites = {node.node_id: node.site for node in nodes}
        self._network = network
        self._link = link
        self._faults: dict[int, LinkFault] = {}
        self._sum = LinkFault()
        self._apply()

    def put(self, number: int, fault: LinkFault) -> None:
        self._faults[number] = fault
        self._apply()

    def take(self, number: int) -> None:
        del self._faults[number]
        self._apply()

    def reset(self, node: Node) -> None:
        """Resets its connections with all peers."""
        self._run(node.node_id, "ss", "--kill", "--tcp", "state", "established", f"not dst {HUB}")

    def can_talk(self, one: str, other: str) -> bool:
        """Both ways, however slowly."""
        is_cut = {(one, other), (other, one)} & (self._sum.held | self._sum.swallowed)
        return not is_cut and not {one, other} & (self._sum.unplugged | self._sum.refused)

    def _apply(self) -> None:
        total = LinkFault()
        for fault in self._faults.values():
            total = LinkFault(**{name: value | getattr(fault, name) for name, value in vars(total).items()})
        for one, other in permutations(self._sites, 2):
            delay_ms = 1000 * total.delays.get((one, other), 0)
            link = replace(self._link, rtt_ms=self._link.rtt_ms + 2 * delay_ms, jitter_ms=delay_ms / 2)
            self._network.set_one_way(self._sites[one], self._sites[other], link, (one, other) in total.held)
        self._network.isolate(*(self._sites[node_id] for node_id in total.unplugged))
        for one, other in total.swallowed:
            self._network.cut_one_way(self._sites[one], self._sites[other])
        for node_id in total.refused - self._sum.refused:
            chain = f"chain input {{ type filter hook input priority 0; {REJECTION}; }}"
            self._run(node_id, "nft", f"table ip refusal {{ {chain}; }}")
        for node_id in self._sum.refused - total.refused:
            self._run(node_id, "nft", "delete table ip refusal")
        self._sum = total

    def _run(self, node_id: str, *command: str) -> None:
        subprocess.run([*self._sites[node_id].launcher, *command], stdout=subprocess.DEVNULL, check=True)
