"""A running cluster gets TLS and tokens as docs/operations/security.md says, and renews them, all under load."""

import os
import signal
import time
from dataclasses import replace
from functools import partial
from pathlib import Path

import pytest
from testbed import files
from testbed.client import Access
from testbed.cluster import Cluster
from testbed.linearizability.load import Load
from testbed.node import Node
from testbed.operator import Operator
from testbed.ports import LOOPBACK
from testbed.support.callers import api, peer
from testbed.timings import PATIENT_FLAGS

RELOADED = "new connections use new certificates"


@pytest.mark.parametrize(
    ("seconds", "flags"),
    [
        pytest.param(3, PATIENT_FLAGS, id="short", marks=[pytest.mark.extended, pytest.mark.ci]),
        pytest.param(20, [], id="full", marks=pytest.mark.nightly(job="faults")),
    ],
)
def test_a_cluster_is_secured_and_renews_its_secrets(programs, tmp_path, cleanup, seconds, flags):
    cleanup.callback(os.umask, os.umask(0o077))
    operator = Operator(programs.raftctl, tmp_path / "cluster.pem")
    operator.run("cert", "new", operator.authorities)
    with Cluster.on_free_ports(programs, tmp_path, flags, authorities=operator.authorities) as cluster:
        cluster.start()
        load = Load(cluster, cluster.nodes, clients=8, rate=400, seed=1)
        load.use(Access(operator.authorities))
        with load:
            encrypt(cluster, operator)
            administrator = require_tokens(cluster, operator, load)
            renew(cluster, administrator, load, seconds)
        for node in cluster.nodes:
            for caller in (api(node), peer(node)):
                assert caller.ask("GET", "/v1/kv").status == 401
                assert caller.having(authorities=None).ask("GET", "/v1/kv").status == 400
        assert load.verify() == []
    assert cluster.disorder == []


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


def require_tokens(cluster: Cluster, operator: Operator, load: Load) -> Operator:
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


def renew(cluster: Cluster, administrator: Operator, load: Load, seconds: float) -> None:
    """Renews tokens, certificates and the CA for a while, at least once. No request may fail."""
    before = load.failures
    end = time.monotonic() + seconds
    while True:
        token = administrator.run("token", "rotate", "load", "--overlap=1m", f"--endpoints={cluster.endpoints}")
        load.use(Access(administrator.authorities, token))
        renew_authority(cluster, administrator)
        assert load.failures == before
        if time.monotonic() >= end:
            return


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
