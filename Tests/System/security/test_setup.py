"""`raftctl setup` turns packaged nodes into a secured cluster, and `raftctl health --production` judges it."""

import json
import os
import re
import shutil
import stat
from dataclasses import dataclass
from pathlib import Path

import pytest
from testbed.client import Access, Client
from testbed.node import Node, with_overrides
from testbed.ports import free_ports
from testbed.programs import REPOSITORY, Programs
from testbed.support.commands import output_of, run
from testbed.support.nodes import PATIENCE
from testbed.support.waiting import eventually, wait_logged


@dataclass
class Machine:
    """The files of the Debian package, in a folder."""

    programs: Programs
    config: Path
    node: Node

    def raftctl(self, *words, function=output_of, **options):
        variables = os.environ | {"RAFTCTL_NODE_CONFIG": str(self.config), "HOME": str(self.config.parent)}
        return function(self.programs.raftctl, *with_overrides(words), env=variables, **options)

    def files(self):
        return {path: path.read_bytes() for path in self.config.parents[1].rglob("*") if path.is_file()}

    @property
    def record(self):
        return self.config.with_name("raftd.json.state")

    def wait_recorded(self, has_tokens):
        pattern = "member=true tokens=[1-9]" if has_tokens else "member=true tokens=0"
        eventually(pattern, lambda: re.match(pattern, self.record.read_text()))

    def status_of(self, method, target, token=None, body=b""):
        authority = self.config.with_name("ca.pem")
        access = Access(authority if authority.exists() else None, token)
        with Client(self.node.client_port, 60, "127.0.0.1", access) as client:
            return client.request(method, target, body).status

    def run_alone(self, *command):
        """As after the installation."""
        self.node.start()
        eventually("a one-node cluster", lambda: self.node.is_ready)
        if command:
            self.raftctl(*command, f"--endpoints={self.node.cluster_address}")
        assert self.node.stop() == 0


@pytest.fixture
def machines(programs, tmp_path, cleanup):
    made = []
    for name in "db1", "db2", "db3":
        cluster_port, client_port = free_ports(2)
        config, data = tmp_path / name / "etc/raftd.json", tmp_path / name / "data"
        config.parent.mkdir(parents=True)
        data.mkdir()
        settings = json.loads((REPOSITORY / "deploy/debian/raftd.json").read_text())
        settings |= {"node-id": name, "session-db-path": str(data), "cluster-port": cluster_port}
        settings |= {"http-port": client_port, "advertise-addr": f"127.0.0.1:{cluster_port}", "replace-after": "1s"}
        config.write_text(json.dumps(settings))
        # These override the file, so nothing listens beyond loopback.
        hosts = ["--cluster-host=127.0.0.1", "--http-host=127.0.0.1"]
        command = [str(programs.raftd), f"--config={config}", *hosts, *PATIENCE]
        node = Node(name, cluster_port, client_port, command, data, tmp_path / f"{name}.log")
        cleanup.callback(lambda node=node: node.is_running and node.kill())
        made.append(Machine(programs, config, node))
    return made


@pytest.fixture
def setup(programs, tmp_path, machines):
    """The arguments, which are the same on every machine."""
    output_of(programs.raftctl, "cert", "new", tmp_path / "cluster.pem")
    peers = ",".join(f"{each.node.node_id}@{each.node.cluster_address}" for each in machines)
    return ["setup", f"--peers={peers}", f"--ca={tmp_path / 'cluster.pem'}"]


def changed(words, *options):
    """Each option replaces the one of the same name."""
    return list({word.partition("=")[0]: word for word in [*words, *options]}.values())


def failed_checks(machine, *options):
    status, output = machine.raftctl("health", "--production", "-o", "json", *options, function=run)
    report = json.loads(output.splitlines()[-1])
    assert (status == 0) == report["ready"]
    assert all(check["ok"] or check["remedy"] for check in report["checks"])
    # These depend on the machine's load.
    return {check["check"] for check in report["checks"] if not check["ok"]} - {"health", "fsync", "round-trips"}


@pytest.mark.extended
def test_packaged_nodes_become_a_secured_cluster_that_heals(machines, setup, tmp_path, spawn):
    first, second, third = machines
    first.run_alone()
    # A mistyped address is corrected by running the command again.
    (unused,) = free_ports(1)
    second.raftctl(*(word.replace(first.node.cluster_address, f"127.0.0.1:{unused}") for word in setup))
    second.node.start()
    wait_logged(second.node, " ready ")
    second.node.stop()
    for machine in machines:
        assert ("before-setup" in machine.raftctl(*setup)) == (machine is first)
        machine.node.start()
    assert (first.node.data / "before-setup/FORMAT").exists()
    assert stat.S_IMODE((first.config.parent / "cluster.pem").stat().st_mode) == 0o600
    assert "KEY" not in (first.config.parent / "ca.pem").read_text()
    first.raftctl("health", "--wait=2m", seconds=150)
    gaps = {"backups", "continuous-backup", "verification"}
    temporary = {"data-directory"} if "set --data-dir" in first.node.logged else set()
    assert failed_checks(first) == {"tokens"} | gaps | temporary
    for machine in machines:
        assert [machine.status_of("PUT", "/v1/kv/key"), machine.status_of("GET", "/v1/backup")] == [401, 401]

    second.raftctl("token", "create", "alice", "--admin")
    third.raftctl("put", "greeting", "hello")
    assert third.raftctl("get", "greeting", "--token-file=/dev/null", function=run).status == 77
    repository = f"--repo={tmp_path / 'repository'}"
    first.raftctl("backup", "--follow", "--every=1h", "--interval=1s", repository, function=spawn)
    eventually("a backup", lambda: failed_checks(second, repository) == {"verification"} | temporary)
    second.raftctl("verify", repository)
    assert failed_checks(third, repository) == temporary
    assert failed_checks(third) == {"verification"} | temporary

    omitted = shutil.ignore_patterns("raftctl-*", "log")
    copy = shutil.copytree(tmp_path / "repository", tmp_path / "copy", ignore=omitted)
    third.raftctl("put", "later", "than the copy")
    eventually("a missing log", lambda: failed_checks(third, f"--repo={copy}") == {"continuous-backup"} | temporary)
    (copy / "log").symlink_to(tmp_path / "repository/log")
    for snapshot in (copy / "snapshots").iterdir():
        snapshot.write_bytes(snapshot.read_bytes()[:-1])
    assert second.raftctl("verify", f"--repo={copy}", function=run).status == 1
    assert failed_checks(third, f"--repo={copy}") == {"verification"} | temporary
    shutil.rmtree(copy / "backups")
    assert failed_checks(third, f"--repo={copy}") == gaps | temporary

    # Each node accepts only its own operator token, and audits the others.
    for machine in machines:
        for command in ["members"], ["status", "-o", "json"], ["events"], ["transfer", machine.node.node_id]:
            assert machine.raftctl(*command, function=run).status in (0, 1)
    assert [each.node.node_id for each in machines if "token is unknown" in each.node.logged] == []

    third.node.kill()
    third.node.wipe()
    # It starts before the node has an operator token.
    waiting = third.raftctl("health", "--wait=2m", function=spawn)
    third.node.start()
    wait_logged(third.node, "joined cluster")
    assert waiting.wait(150) == 0
    first.raftctl("health", "--wait=2m", seconds=150)
    assert third.raftctl("get", "greeting", "--stale").strip() == "hello"
    third.node.stop()
    assert "has data" in third.raftctl(*setup, function=run).output


def warnings_of(machine, *options):
    output = machine.raftctl("health", "--production", "-o", "json", *options, function=run).output
    return {check["check"] for check in json.loads(output.splitlines()[-1])["checks"] if check["warning"]}


@pytest.mark.extended
def test_a_cluster_without_its_volumes_waits_for_them_or_for_a_restore(machines, setup, tmp_path):
    first, second, third = machines

    def restart(*steps):
        for machine in machines:
            if machine.node.is_running:
                machine.node.kill()
        for machine in machines:
            for step in steps:
                step(machine)
            machine.node.start()

    def wait_healthy():
        for machine in machines:
            machine.raftctl("health", "--wait=2m", seconds=150)

    def wipe(machine):
        machine.node.wipe()

    def set_up_without_required_tokens(machine):
        machine.raftctl(*setup)
        machine.config.write_text(json.dumps(json.loads(machine.config.read_text()) | {"require-tokens": False}))

    restart(set_up_without_required_tokens)
    wait_healthy()
    assert first.status_of("PUT", "/v1/kv/key") == 201
    first.raftctl("backup", tmp_path / "without-tokens")
    token = re.search(r"raftd_\S+", first.raftctl("token", "create", "app", "--write=*"))[0]
    for machine in machines:
        machine.wait_recorded(has_tokens=True)
    assert warnings_of(first) == set()

    # One machine that remembers is enough.
    restart(
        lambda each: each.node.directory.rename(each.node.data / "volume"),
        lambda each: each is first or each.record.write_text(""),
    )
    wait_logged(first.node, "earlier membership")
    assert "Mount the data volumes" in first.raftctl("health", function=run).output
    assert first.status_of("GET", "/v1/kv/key?consistency=stale", token) == 503
    assert first.status_of("PUT", "/v1/kv/key", token, bytes(100_000)) == 503
    assert second.status_of("PUT", "/v1/kv/key") == 503

    restart(wipe, lambda each: each is first or (each.node.data / "volume").rename(each.node.directory))
    wait_healthy()
    assert first.status_of("GET", "/v1/kv/key", token) == 200

    names = "--node-id=db1", f"--advertise-addr={first.node.cluster_address}"
    restart(
        wipe,
        lambda each: each is first and each.raftctl("restore", tmp_path / "without-tokens", each.node.data, *names),
    )
    wait_healthy()
    third.raftctl("get", "key")
    assert [each.status_of("GET", "/v1/kv/key") for each in machines] == [401] * 3

    restart(wipe, set_up_without_required_tokens)
    wait_healthy()
    assert first.status_of("GET", "/v1/kv/key") == 401
    assert "create a token" in first.raftctl("token", "open", "--yes", function=run).output
    first.raftctl("token", "create", "alice", "--admin")
    first.raftctl("token", "open", "--yes")
    assert [each.status_of("GET", "/v1/kv/key") for each in machines] == [404] * 3
    first.wait_recorded(has_tokens=False)


def test_an_existing_node_is_protected_by_an_empty_file(machines):
    machine, node = machines[0], machines[0].node
    machine.run_alone("token", "create", "alice", "--admin", f"--token-file={node.operator_token}")
    for expected in {"missing-volumes"}, set():
        node.start()
        eventually("the node", lambda: node.is_ready)
        assert warnings_of(machine, f"--endpoints={node.url}", f"--token-file={node.operator_token}") == expected
        assert node.stop() == 0
        machine.record.touch()
    node.wipe()
    for text in machine.record.read_text(), "corrupt":
        machine.record.write_text(text)
        node.start()
        wait_logged(node, "earlier membership")
        assert machine.status_of("GET", "/readyz") == 503
        node.kill()


def test_a_record_that_cannot_be_written_is_reported(machines):
    machine, node = machines[0], machines[0].node
    machine.run_alone("token", "create", "alice", "--admin", f"--token-file={node.operator_token}")
    machine.record.mkdir()
    node.start()
    wait_logged(node, "Missing data volumes")
    assert warnings_of(machine, f"--endpoints={node.url}", f"--token-file={node.operator_token}") == {"missing-volumes"}


def test_required_tokens_apply_to_a_new_cluster(machines):
    machine, node = machines[0], machines[0].node
    node.start("--require-tokens")
    eventually("the node", lambda: node.is_ready)
    assert machine.status_of("PUT", "/v1/kv/key") == 401
    assert machine.status_of("POST", "/v3/kv/put", body=b'{"key": "YQ=="}') in (400, 401)
    operator = f"--endpoints={node.url}", f"--token-file={node.operator_token}"
    token = re.search(r"raftd_\S+", machine.raftctl("token", "create", "alice", "--admin", *operator))[0]
    assert machine.status_of("DELETE", "/v1/tokens?confirm=open", token) == 409
    assert machine.status_of("PUT", "/v1/kv/key", token) == 201
    assert warnings_of(machine, *operator) == set()


@pytest.mark.extended
@pytest.mark.root
def test_a_shipper_without_a_standby_is_reported(programs, machines, member, spawn, tmp_path):
    endpoints = f"--endpoints={member.cluster_address}"
    follow = programs.raftctl, "backup", "--follow", "--interval=1s", f"--repo={tmp_path / 'repository'}", endpoints
    spawn(*follow)
    eventually("a warning", lambda: "shippers" in warnings_of(machines[0], endpoints))
    standby = spawn("unshare", "--uts", "sh", "-ec", 'hostname standby; exec "$@"', "sh", *follow)
    eventually("a standby", lambda: "shippers" not in warnings_of(machines[0], endpoints))
    standby.process.kill()
    eventually("a warning", lambda: "shippers" in warnings_of(machines[0], endpoints))


def test_setup_renames_an_unused_node_and_warns_of_a_foreign_address(machines, setup, tmp_path):
    machine = machines[0]
    machine.run_alone()
    status, output = machine.raftctl(*setup, "--node-id=db2", f"--repo={tmp_path}", function=run)
    assert status == 0 and "warning" not in output
    assert json.loads(machine.config.read_text())["node-id"] == "db2" and not machine.node.directory.exists()
    status, output = machine.raftctl(*changed(setup, "--peers=db2@203.0.113.1,db3@203.0.113.2"), function=run)
    assert status == 0 and "203.0.113.1 is not an address of this machine" in output


def test_a_rejected_setup_changes_nothing(programs, machines, setup, tmp_path):
    used, running, other = machines
    used.run_alone("put", "key", "value")
    running.node.start()
    eventually("a one-node cluster", lambda: running.node.is_ready)
    status, output = running.raftctl(*setup, function=run)
    assert status == 1 and "systemctl stop raftd" in output
    running.node.stop()
    output_of(programs.raftctl, "cert", "new", running.config.parent / "cluster.pem")
    (other.config.parent / "backup.env").write_bytes(b"\xff\xfeR")
    for machine, options, reason in [
        (used, [], "has data"),
        (used, ["--node-id=db2"], "has data"),
        (other, ["--node-id=../db2"], "is not a node id"),
        (other, ["--peers=db3@[::1],db2@[0::1]"], "twice"),
        (other, ["--peers=db3@a,db2@a."], "twice"),
        (running, [], "holds another CA"),
        (other, ["--repo=s3:bucket"], "backup.env"),
        (other, ["--repo=bucket/raftd"], "give an absolute path"),
        (other, ["--repo=s3:a'b"], "cannot contain"),
        (other, ["--peers=db1@a,db2@b"], "does not list this node"),
        (other, ["--peers=db3@a,db2@A"], "twice"),
        (other, ["--peers=db3@a,b"], "is not id@host"),
        (other, [f"--peers=db3@a:{other.node.client_port},db2@b"], "client port"),
        (other, [f"--ca={tmp_path / 'absent'}"], "cannot read"),
    ]:
        before = machine.files()
        status, output = machine.raftctl(*changed(setup, *options), function=run)
        assert status in (1, 64) and reason in output
        assert machine.files() == before


def test_setup_is_repeatable_and_keeps_other_settings(programs, machines, setup):
    machine = machines[0]
    machine.node.directory.mkdir()
    settings = json.loads(machine.config.read_text()) | {"log-format": "json", "http-host": "127.0.0.2"}
    machine.config.write_text(json.dumps(settings, indent=1), encoding="utf-8-sig", newline="\r\n")
    environment = machine.config.parent / "backup.env"
    environment.write_text("#RAFTCTL_REPO=example\nexport RAFTCTL_REPO=old\nBACKUP_EVERY=2h", "utf-16", newline="\r\n")
    environment.chmod(0o640)
    options = ["--peers= db1@10.0.0.1, db2@[fd00::2]:7002,db3@db3.example,", "--repo=s3:bucket/a b#c"]
    machine.raftctl(*changed(setup, *options))
    files = machine.files()
    machine.raftctl(*changed(setup, *options))
    assert machine.files() == files

    port = machine.node.cluster_port
    expected = {"log-format": "json", "http-host": "127.0.0.2", "cluster-host": "0.0.0.0", "replace-after": "1s"}
    expected["peers"] = [f"db1@10.0.0.1:{port}", "db2@[fd00::2]:7002", f"db3@db3.example:{port}"]
    assert json.loads(machine.config.read_text()).items() >= expected.items()
    assert "is valid" in output_of(programs.raftd, "--config", machine.config, "--check-config")
    assert environment.read_text() == "#RAFTCTL_REPO=example\nBACKUP_EVERY=2h\nRAFTCTL_REPO='s3:bucket/a b#c'\n"
    assert stat.S_IMODE(environment.stat().st_mode) == 0o640


def test_a_linked_configuration_stays_a_link(machines, setup, tmp_path):
    config, target = machines[0].config, tmp_path / "managed.json"
    config.rename(target)
    config.symlink_to(target)
    machines[0].raftctl(*setup)
    assert config.is_symlink() and json.loads(target.read_text())["auto-join"]


@pytest.mark.root
def test_a_mounted_configuration_is_rejected_before_any_change(programs, machines, setup):
    config, before = machines[0].config, machines[0].files()
    command = [programs.raftctl, *setup, f"--config={config}"]
    status, output = run("unshare", "--mount", "sh", "-ec", 'mount --bind "$0" "$0"; exec "$@"', config, *command)
    assert status == 1 and "is a mount point" in output
    assert machines[0].files() == before


@pytest.mark.root
def test_a_node_listens_on_ipv6_if_the_members_have_no_other_addresses(programs, machines, setup, tmp_path):
    hosts, config = tmp_path / "hosts", machines[0].config
    hosts.write_text("127.0.1.1 db1\nfd00::2 db2\n")
    (tmp_path / "nsswitch.conf").write_text("hosts: files\n")
    mounts = 'for file in hosts nsswitch.conf; do mount --bind "$0/$file" /etc/$file; done; exec "$@"'
    command = [programs.raftctl, *changed(setup, "--peers=db1@db1,db2@db2"), f"--config={config}"]
    output_of("unshare", "--mount", "--net", "sh", "-ec", mounts, tmp_path, *command)
    assert json.loads(config.read_text()).items() >= {"cluster-host": "::", "http-host": "::"}.items()


def test_a_named_configuration_must_be_valid(machines):
    machines[0].config.write_text("{")
    status, output = machines[0].raftctl("get", "key", function=run)
    assert status == 1 and f"{machines[0].config} is not JSON" in output


def test_a_default_node_is_not_ready_for_production(programs, member):
    status, output = run(programs.raftctl, "health", "--production", f"--endpoints={member.cluster_address}")
    assert status == 1 and output.startswith("NOT READY for production")
    failed = {line.split()[1] for line in output.splitlines() if line.startswith("FAIL")}
    assert failed >= {"voters", "cluster-tls", "client-tls", "tokens", "rejoining", "replacement", "backups"}
    assert not failed & {"versions", "limits", "clocks", "round-trips"}
