"""Who may speak as a node."""

import socket
import ssl

import pytest
from testbed.client import NoAnswer, NotSent
from testbed.support.callers import Caller, peer, refusal
from testbed.support.secure import Authority, secure_cluster
from testbed.support.waiting import eventually

from . import frames

TLS_HANDSHAKE = b"\x16"


@pytest.fixture
def foreign(programs, tmp_path):
    """An authority that is not the cluster's."""
    return Authority(programs.raftctl, tmp_path)


def send(client, kind, frame):
    return client.ask("POST", f"/raft/{kind}", frame, {"Content-Type": "application/vnd.raftd.peer"})


def test_a_node_speaks_for_itself_only(secure):
    """Consul CVE-2021-37219, Nomad CVE-2021-37218 and CVE-2020-7956. Only node1's certificate moves the term."""
    first, second, _ = secure.cluster.nodes
    node9 = secure.authority.issue("node9")
    hellos = [send(peer(node, certificate=node9), "hello", frames.hello("node9")) for node in (first, second)]
    assert [answer.status for answer in hellos] == [200, 200]
    sender, recipient = (frames.sender_of(answer.body) for answer in hellos)
    term = second.status(timeout=60)["term"] + 1000
    forged = frames.heartbeat("node1", sender, recipient, term)

    assert refusal(send(peer(second, certificate=node9), "append-entries", forged)) == (403, "wrong_certificate")
    assert refusal(send(peer(second, secure.token), "append-entries", forged)) == (403, "no_certificate")
    assert second.status(timeout=60)["term"] < term

    assert send(peer(second, certificate=secure.authority.issue("node1")), "append-entries", forged).status == 200
    assert second.status(timeout=60)["term"] >= term
    secure.cluster.wait_leader()
    secure.cluster.wait_ready()


def test_a_node_adds_itself_only(secure):
    """Consul CVE-2022-29153. The leader would call the address."""
    leader = secure.cluster.wait_leader()
    other = {"node_id": "node8", "addr": "127.0.0.1:1"}
    node9 = peer(leader, certificate=secure.authority.issue("node9"))
    assert refusal(node9.change("join", **other)) == (403, "wrong_certificate")
    assert peer(leader).change("join", **other).status == 401


def test_another_authoritys_certificate_opens_no_connection(secure, foreign):
    """Nats CVE-2023-46129 began with keys that were all the same."""
    client = peer(secure.cluster.nodes[0])
    with pytest.raises((NotSent, NoAnswer)):
        client.having(certificate=foreign.issue("node1")).ask("GET", "/livez")
    assert client.having(certificate=secure.authority.issue("node1")).ask("GET", "/livez").status == 200
    with pytest.raises(NotSent):
        client.having(authorities=foreign.file).ask("GET", "/livez")


def test_who_speaks_plain_http_learns_that_there_is_tls(secure):
    """Consul CVE-2018-19653 and CVE-2019-9764."""
    for node in secure.cluster.nodes:
        for port in (node.client_port, node.cluster_port):
            answer = Caller(port).ask("POST", "/raft/hello", "RAFT")
            assert answer.status == 400 and "https://" in answer.text


def first_words(listener, certificate):
    """What the next caller sends: as it comes, or decrypted if there is a certificate. A TLS alert is `refused`."""
    with listener.accept()[0] as caller:
        caller.settimeout(60)
        try:
            if certificate is None:
                return caller.recv(1 << 16)
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            with context.wrap_socket(caller, server_side=True) as secured:
                return secured.recv(1 << 16)
        except OSError as error:
            return b"refused" if "ALERT" in str(error).upper() else b""


@pytest.mark.parametrize("has_certificate", [False, True])
def test_a_node_tells_nothing_to_who_is_none_of_its_cluster(has_certificate, secure, foreign, new_cluster):
    """etcd CVE-2020-15136 and GHSA-j86v-2vjr-fg8f, Consul CVE-2018-19653."""
    certificate = foreign.issue("node1") if has_certificate else None
    absent, joiner = new_cluster(f"--cluster-ca={secure.authority.file}", count=2, joins=True).nodes
    with socket.create_server(("127.0.0.1", absent.cluster_port)) as impostor:
        impostor.settimeout(60)
        joiner.start()
        heard = eventually("the node to say something", lambda: first_words(impostor, certificate))
    assert heard.startswith(b"refused" if has_certificate else TLS_HANDSHAKE)
    assert b"/raft/" not in heard and b"RAFT" not in heard


@pytest.mark.extended
def test_a_node_that_wants_tokens_tells_the_leader_its_release(programs, tmp_path):
    """An upgrade ends by that, and a node that has left comes back."""
    with secure_cluster(programs, tmp_path) as secure:
        # The first leader has asked all before there were tokens.
        secure.cluster.restart(secure.cluster.wait_leader())
        leader = secure.cluster.wait_leader()
        node = next(node for node in secure.cluster.nodes if node is not leader)
        name = {"node_id": node.node_id}
        eventually("it to leave", lambda: leader.administer("/raft/leave", name).status == 200)
        joining = name | {"addr": node.cluster_address}
        eventually("it to join", lambda: leader.administer("/raft/join", joining).status == 200)
