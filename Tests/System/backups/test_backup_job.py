"""The packaged backup job reaches the node with every spelling of the configuration that raftd accepts."""

import json
import os

import pytest
from testbed.node import Node
from testbed.ports import free_ports
from testbed.support.commands import output_of, run
from testbed.support.waiting import eventually
from testbed.units import UNITS


@pytest.fixture
def job(programs, tmp_path, monkeypatch):
    """A copy that has its settings in `tmp_path`."""
    monkeypatch.setenv("PATH", str(programs.raftctl.parent), prepend=os.pathsep)
    monkeypatch.setenv("HOME", str(tmp_path))
    (tmp_path / "backup.env").write_text(f"RAFTCTL_REPO=:local:{tmp_path}/repo")
    (tmp_path / "job").write_text((UNITS / "raftd-backup").read_text().replace("/etc/raftd", str(tmp_path)))
    return tmp_path / "job"


@pytest.mark.debian("rclone")
@pytest.mark.parametrize("key", ["data-dir", "session-db-path"])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_the_job_reads_the_configuration_as_raftd_does(programs, tmp_path, cleanup, random, job, key, encoding):
    authority, config = tmp_path / "ca.pem", tmp_path / "raftd.json"
    output_of(programs.raftctl, "cert", "new", authority)
    cluster_port, client_port = free_ports(2)
    spellings = {
        "node-id": ["db1", " db1 "],
        "cluster-port": [cluster_port, str(cluster_port)],
        "cluster-host": ["127.0.0.1"],
        "advertise-addr": [f"127.0.0.1:{cluster_port}"],
        random.choice(["http-port", "sse-port"]): [client_port, float(client_port), f" {client_port}"],
        "http-host": ["127.0.0.1", "LocalHost"],
        "http-cert": ["auto", ["auto"]],
        "cluster-ca": [str(authority), "~/ca.pem"],
        key: [f"{tmp_path}/my data=1", "~/my data=1/"],
    }
    settings = {name: random.choice(values) for name, values in spellings.items()}
    config.write_text(json.dumps(settings, indent=1), encoding, newline=random.choice(["\n", "\r\n"]))
    command = [str(programs.raftd), f"--config={config}"]
    node = Node("db1", cluster_port, client_port, command, tmp_path / "my data=1", tmp_path / "db1.log")
    node.authorities = authority
    node.start()
    cleanup.callback(node.kill)
    eventually("the node to be ready", lambda: node.is_ready)
    output_of("bash", job)
    assert len(list((tmp_path / "repo/backups").iterdir())) == 1


@pytest.mark.debian("rclone")
@pytest.mark.parametrize("in_file", ["nothing", "placeholders"])
@pytest.mark.parametrize("token", ["none", "given"])
def test_variables_of_the_node_may_complete_the_file(programs, tmp_path, cleanup, job, in_file, token):
    authority, config = tmp_path / "ca.pem", tmp_path / "raftd.json"
    cluster_port, client_port = free_ports(2)
    address = f"127.0.0.1:{cluster_port}"
    settings = {"peers": f"db1@{address}", "advertise-addr": address, "http-port": client_port}
    own = {"node-id": "db1", "cluster-host": "127.0.0.1", "cluster-port": cluster_port, "session-db-path": tmp_path}
    if in_file == "placeholders":
        own |= {"advertise-addr": address, "peers": settings["peers"], "join-as-learner": "false"}
        settings |= dict.fromkeys(own, "$SET BY THE UNIT")
    else:
        settings["cluster-port"] = cluster_port
    variables = [f"RAFTD_{name.upper().replace('-', '_')}={value}" for name, value in own.items()]
    command = ["env", *variables, str(programs.raftd), f"--config={config}"]
    node = Node("db1", cluster_port, client_port, command, tmp_path, tmp_path / "db1.log")
    if token == "given":
        output_of(programs.raftctl, "cert", "new", authority)
        settings |= {"cluster-ca": str(authority), "http-cert": "auto"}
        node.authorities = authority
        with (tmp_path / "backup.env").open("a") as job_settings:
            job_settings.write(f"\nRAFTCTL_TOKEN_FILE={tmp_path}/cluster-db1/operator-token")
    config.write_text(json.dumps(settings))
    node.start()
    cleanup.callback(node.kill)
    eventually("the node to be ready", lambda: node.is_ready)
    output_of("bash", job)
    assert len(list((tmp_path / "repo/backups").iterdir())) == 1


def test_an_invalid_setting_is_named(job, tmp_path):
    (tmp_path / "raftd.json").write_text('{"http-port": "eighty"}')
    status, output = run("bash", job)
    assert status == 78 and "http-port eighty is not a port" in output


@pytest.mark.parametrize(("value", "prunes"), [("True", True), ("TRUE", True), ("False", False), ("FALSE", False)])
def test_a_switch_may_have_any_letter_case(job, tmp_path, monkeypatch, value, prunes):
    (tmp_path / "raftctl").write_text('#!/bin/sh\necho "$@"')
    (tmp_path / "raftctl").chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path), prepend=os.pathsep)
    with (tmp_path / "backup.env").open("a") as settings:
        settings.write(f"\nBACKUP_PRUNE={value}")
    assert ("--keep-last" in output_of("bash", job)) == prunes
