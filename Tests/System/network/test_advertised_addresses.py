"""Nodes that advertise an address at which other hosts cannot reach them."""

import pytest
from testbed.support.callers import peer
from testbed.support.commands import output_of, run
from testbed.support.nodes import STEADY, start
from testbed.support.waiting import eventually

pytestmark = [pytest.mark.root, pytest.mark.debian("iproute2")]


def test_no_node_is_taken_for_another_and_the_remedy_is_named(programs, linked_cluster):
    nodes = linked_cluster(*STEADY).nodes
    for node in nodes:
        node.arguments.remove(f"--http-host={node.site.host}")
    start(*nodes)

    def status(node):
        return peer(node).ask("GET", "/raft/status").json()

    eventually("all client addresses", lambda: all(len(status(node)["client_addrs"]) == 3 for node in nodes))
    leader, here, other = sorted(nodes, key=lambda node: status(node)["role"] != "Leader")
    at = ["--endpoints", leader.cluster_address]
    on_member = [*here.site.launcher, programs.raftctl]

    output_of(*on_member, "put", "key", "value", *at)
    code, output = run(*on_member, "bench", "--count=20", "--to=leader", *at)
    assert code == 69 and "--http-host" in output and f"reaches {here.node_id}" in output
    code, output = run(*on_member, "bench", "--count=20", *at)
    assert code == 0 and f"load sent to  {here.node_id}\n" in output and "is on node1, node2, node3\n" in output
    hashed = ", ".join(sorted([leader.node_id, other.node_id]))
    assert f"by state hash, for lack of a reachable client port: {hashed}\n" in output
    token = ["--token-file", leader.operator_token, "--insecure"]
    code, output = run(*on_member, "get", "key", *token, "--timeout=3", *at)
    assert code == 69 and "--http-host" in output

    for command in ["bench", "get key", "put key value", "list", "sessions", "watch key", "heap get heap", "export"]:
        code, output = run(programs.raftctl, *command.split(), "--timeout=2", *at)
        assert code == 69 and "--http-host" in output, command


@pytest.mark.extended
@pytest.mark.parametrize("host", ["0.0.0.0", "127.0.0.1"])
def test_the_health_status_names_a_wrong_cluster_address(programs, linked_cluster, host):
    first, second, _ = linked_cluster(*STEADY, founders=1).nodes
    first.arguments.remove(f"--advertise-addr={first.cluster_address}")
    first.arguments.append(f"--advertise-addr={host}:{first.cluster_port}")
    second.arguments.append(f"--join={first.cluster_address}")
    start(first, second)
    # The new member finds its leader at the address in --join, so the link stays broken only without that flag.
    output_of(programs.raftctl, "put", "key", "value", "--timeout=100", "--endpoints", second.url)
    second.kill()
    second.arguments.remove(f"--join={first.cluster_address}")
    start(second)

    def health():
        output = run(programs.raftctl, "health", "--endpoints", first.url)[1]
        return "node2 cannot reach node1" in output and output

    assert "--advertise-addr of node1" in eventually("the broken link", health)
    assert ("other machines cannot reach this node" in first.logged) == (host == "0.0.0.0")
