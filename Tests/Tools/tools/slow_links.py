"""The option --links, with which a scenario runs its cluster on slow links."""

import argparse
import math
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from testbed.cluster import Cluster
from testbed.links import Link, Network
from testbed.namespaces import obstacle
from testbed.packages import require_debian
from testbed.programs import Programs


def add_links(parser: argparse.ArgumentParser) -> None:
    text = "the round trip in ms and the rate in Mbit/s between the nodes; needs root (default: no limit)"
    parser.add_argument("--links", type=_link, metavar="RTT,MBIT", help=text)


@contextmanager
def three_nodes(programs: Programs, folder: Path, flags: list[str], link: Link | None) -> Iterator[Cluster]:
    """Not started; on loopback without `link`."""
    if link is None:
        with Cluster.on_free_ports(programs, folder, flags) as cluster:
            yield cluster
        return
    require_debian("iproute2")
    with Network(3) as network, network.cluster(programs, folder, flags) as cluster:
        network.set_all(link)
        yield cluster


def _link(text: str) -> Link:
    try:
        rtt_ms, mbit = map(float, text.split(","))
    except ValueError:
        raise argparse.ArgumentTypeError(f"{text} is not two numbers, such as 30,50") from None
    if not (0 <= rtt_ms < math.inf and 0 < mbit < math.inf):
        raise argparse.ArgumentTypeError(f"{text} needs a round trip of 0 or more, and a positive rate")
    if reason := obstacle():
        raise argparse.ArgumentTypeError(reason)
    return Link(rtt_ms, mbit)
