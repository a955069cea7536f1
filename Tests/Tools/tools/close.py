"""Usage: scripts/prove/close [--from RAFTD] [--seconds N] [--seed S] [--untimed]

Closes a cluster of three under load, as docs/operations/security.md says: TLS between the nodes, TLS for the clients,
tokens. Then renews tokens, certificates and the authority for a while. Exit status 1 if an acknowledged write is lost,
nodes differ, one crashes or serves a client without TLS or a token, or a request fails during the renewals.
"""

import argparse
import os
import signal
import time
from dataclasses import replace
from functools import partial
from pathlib import Path

from testbed import files
from testbed.client import Access, Client, NoAnswer, NotSent
from testbed.cluster import Cluster
from testbed.node import Node
from testbed.operator import Operator
from testbed.ports import LOOPBACK
from testbed.programs import Programs
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.timings import add_untimed, election_flags

from tools.promises.load import Load

CLIENTS = 8
RELOADED = "new connections use new certificates"


def main() -> int:
    options = parse()
    os.umask(0o077)
    programs = Programs.find()
    folder = fresh_folder("close")
    operator = Operator(programs.raftctl, folder / "cluster.pem")
    first = Programs(options.old or programs.raftd, programs.raftctl)
    with Cluster.on_free_ports(first, folder, election_flags(options), authorities=operator.authorities) as cluster:
        operator.run("cert", "new", operator.authorities)
        cluster.start()
        load = Load(cluster, cluster.nodes, CLIENTS, 400, options.seed)
        load.use(Access(operator.authorities))
        load.start()
        for node in cluster.nodes if options.old else []:
            cluster.restart(node, programs.raftd)
        encrypt(cluster, operator)
        administrator = close(cluster, operator, load)
        rounds, failed = renew(cluster, administrator, load, options.seconds)
        load.stop()
        violations = failed + open_doors(cluster) + load.verify()
    violations += cluster.disorder
    if conclude(folder, violations):
        return 1
    print(f"{load.summary}, none lost; everything was renewed {rounds} times without a failed request")
    return 0


def encrypt(cluster: Cluster, operator: Operator) -> None:
    """TLS between the nodes by two rolling restarts, and for the clients by a third. The last node has a certificate
    in a file there, the others make their own."""
    for node in cluster.nodes:
        node.arguments += [f"--cluster-ca={operator.authorities}", "--insecure"]
        cluster.restart(node)
    for node in cluster.nodes:
        node.arguments.remove("--insecure")
        cluster.restart(node)
    issue(operator)
    for node, certificate in zip(cluster.nodes, ["auto", "auto", certificate_file(operator)], strict=True):
        node.arguments.append(f"--http-cert={certificate}")
        cluster.restart(node)


def close(cluster: Cluster, operator: Operator, load: Load) -> Operator:
    """Gives the clients a token and refuses whoever has none. Returns the administrator."""
    first = cluster.nodes[0]
    founder = replace(operator, token=first.operator_token)
    founder.run("token", "create", "anonymous", "--write=*", f"--endpoints={first.cluster_address}")
    administrator = replace(operator, token=operator.authorities.with_name("alice.token"))
    administrator.token.write_text(
        founder.run("token", "create", "alice", "--admin", f"--endpoints={first.cluster_address}")
    )
    token = administrator.run("token", "create", "load", "--write=kv/client*", f"--endpoints={cluster.endpoints}")
    load.use(Access(operator.authorities, token))
    administrator.run("token", "revoke", "anonymous", f"--endpoints={cluster.endpoints}")
    return administrator


def open_doors(cluster: Cluster) -> list[str]:
    """The violations: ports that serve somebody without a token or without TLS."""
    found = []
    for node in cluster.nodes:
        for port in (node.client_port, node.cluster_port):
            for access, expected in [(Access(node.authorities), 401), (Access(), 400)]:
                try:
                    with Client(port, 30, access=access) as client:
                        status: int | Exception = client.get("/v1/kv").status
                except (NotSent, NoAnswer) as error:
                    status = error
                if status != expected:
                    found.append(f"{node.node_id}, port {port}, {access}: {status} instead of {expected}")
    return found


def renew(cluster: Cluster, administrator: Operator, load: Load, seconds: float) -> tuple[int, list[str]]:
    """Renews everything for a while, at least once. Returns how often, and the requests that failed."""
    before = load.failures
    rounds, end = 0, time.monotonic() + seconds
    while rounds == 0 or time.monotonic() < end:
        token = administrator.run("token", "rotate", "load", "--overlap=1m", f"--endpoints={cluster.endpoints}")
        load.use(Access(administrator.authorities, token))
        renew_authority(cluster, administrator)
        rounds += 1
    failed = load.failures - before
    return rounds, [f"{count} requests failed during the renewals: {reason}" for reason, count in failed.items()]


def renew_authority(cluster: Cluster, operator: Operator) -> None:
    """Trust in the new one, certificates by the new one, no trust in the old one."""
    new_file = operator.authorities.with_name("new.pem")
    new_file.unlink(missing_ok=True)
    operator.run("cert", "new", new_file)
    old, new = operator.authorities.read_text(), new_file.read_text()
    for text in (old + new, new + old, new):
        reloads = [node.log.read_text().count(RELOADED) for node in cluster.nodes]
        files.replace(operator.authorities, text)
        issue(operator)
        for node, count in zip(cluster.nodes, reloads, strict=True):
            node.send_signal(signal.SIGHUP)
            cluster.wait_for(f"{node.node_id} to use new certificates", partial(has_reloaded, node, count))


def has_reloaded(node: Node, times_before: int) -> bool:
    return node.log.read_text().count(RELOADED) > times_before


def issue(operator: Operator) -> None:
    """Replaces the certificate in a file by a new one."""
    scratch = operator.authorities.with_name("http.new")
    operator.run("cert", "issue", f"--ca={operator.authorities}", "--name=http", f"--names={LOOPBACK}", scratch)
    os.replace(scratch, certificate_file(operator))


def certificate_file(operator: Operator) -> Path:
    return operator.authorities.with_name("http.pem")


def parse() -> argparse.Namespace:
    parser = Arguments(__doc__)
    add_untimed(parser)
    parser.add_argument("--from", dest="old", type=Path, metavar="RAFTD", help="an older program to begin with")
    parser.add_argument("--seconds", type=float, default=20, metavar="N", help="of renewals (default: 20)")
    parser.add_argument("--seed", type=int, default=1, metavar="S", help="of the load (default: 1)")
    return parser.parse_args()


if __name__ == "__main__":
    run(main)
