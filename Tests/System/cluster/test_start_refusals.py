"""What raftd says when it does not start, and its exit status."""

import shlex

import pytest
from testbed.ports import free_ports
from testbed.support.commands import run
from testbed.support.nodes import start

MEMBER = "--http-port 8001 --cluster-port 7001"


def test_cluster_mode_needs_a_transport(programs):
    message = "Cluster mode requires --http-port or --sse-port (stdio transport is not supported in cluster mode)\n"
    assert run(programs.raftd, "--cluster-port", 7001) == (1, message)


@pytest.mark.parametrize(
    "line",
    [
        "--http-port 8001 --sse-port 8002",
        "--http-port 8001 --heartbeat-interval 0",
        "--http-port 8001 --heartbeat-interval 300",
        "--http-port 8001 --election-timeout-min 600",
        f"{MEMBER} --node-id ''",
        f"{MEMBER} --peers node2",
        f"{MEMBER} --peers a@127.0.0.1:7002,b@127.0.0.1:7002",
        f"{MEMBER} --peers node1@a:7002 --advertise-addr b:7001",
        f"{MEMBER} --advertise-addr nowhere",
        f"{MEMBER} --join ''",
        f"{MEMBER} --join node1:7001",
        "recover --node-id node1",
        "--http-port 99999",
        "--no-such-flag",
    ],
)
def test_bad_usage_is_64_in_one_line(line, programs, tmp_path):
    status, message = run(programs.raftd, *shlex.split(line), "--session-db-path", tmp_path / "data")
    assert status == 64
    assert len(message.splitlines()) == 1
    assert not (tmp_path / "data").exists()


def test_bad_configuration_file_is_78(programs, tmp_path):
    file = tmp_path / "raftd.json"
    file.write_text('{"http-port": 8001, "no-such-flag": 1}')
    status, message = run(programs.raftd, "--config", file)
    assert status == 78 and "no-such-flag" in message


def test_occupied_port_is_fatal(programs, new_cluster, tmp_path):
    holder = new_cluster(count=2).nodes[0]
    start(holder)
    status, message = run(programs.raftd, "--http-port", holder.client_port, "--session-db-path", tmp_path / "other")
    assert status == 1
    assert f"127.0.0.1:{holder.client_port}" in message and "choose another port" in message


def test_a_directory_in_use_names_its_holder(programs, node):
    status, message = run(programs.raftd, "--http-port", *free_ports(1), "--session-db-path", node.data)
    assert status == 1
    assert f"{node.data}/sessions is in use by " in message and str(node.process.pid) in message


def test_a_second_member_in_one_directory_is_told_to_take_its_own_id(programs, member):
    client_port, cluster_port = free_ports(2)
    ports = ["--http-port", client_port, "--cluster-host", "127.0.0.1", "--cluster-port", cluster_port]
    status, message = run(programs.raftd, *ports, "--node-id", member.node_id, "--data-dir", member.data)
    assert status == 1 and "is in use by " in message and "--node-id" in message and "/mcp" not in message


def test_a_node_does_not_start_empty_inside_the_directory_of_another(programs, node):
    own = node.data / "sessions"
    status, message = run(programs.raftd, "--http-port", *free_ports(1), "--data-dir", own)
    assert status == 64 and f"set --data-dir to {node.data}" in message
    assert not (own / "sessions").exists()
