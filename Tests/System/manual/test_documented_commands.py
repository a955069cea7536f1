"""The commands that the manual tells a reader to type. Tests/System/packaging types those for real machines."""

import os
import re
import select
import sys

import pytest
from testbed import instant_fsync, manual
from testbed.manual import PORTS, on_ports
from testbed.ports import free_base
from testbed.programs import REPOSITORY
from testbed.support.commands import output_of, run
from testbed.support.nodes import STEADY
from testbed.support.waiting import eventually

PATIENT_REMOVALS = """
raftctl() {
    [[ $1 == replace || $1 == leave ]] || { command raftctl "$@"; return; }
    for _ in {1..30}; do
        said=$(command raftctl "$@" --timeout 60 2>&1) && echo "$said" && return
        [[ $said == *"does not respond. Retry when"* ]] || break
    done
    return 1
}
"""
"""A removal is rejected, and asks for a retry, if a remaining member does not confirm its heap contents within 2 s."""


@pytest.fixture
def patient(monkeypatch, tmp_path):
    """The commands do not retry, so a busy machine must cause no election, timeout or degraded status."""
    monkeypatch.setenv("LD_PRELOAD", instant_fsync.library(tmp_path), prepend=":")
    monkeypatch.setenv("RAFTD_ELECTION_TIMEOUT_MIN", "6000")
    monkeypatch.setenv("RAFTD_ELECTION_TIMEOUT_MAX", "7000")
    monkeypatch.setenv("ETCDCTL_DIAL_TIMEOUT", "60s")
    monkeypatch.setenv("ETCDCTL_COMMAND_TIMEOUT", "60s")


def start_cluster(spawn, script, data):
    """Returns the base port, once the nodes accept heap contents and etcd's writes."""
    base = free_base(PORTS)
    spawn(REPOSITORY / script, "--base-port", base, "--data", data).wait_for("Ctrl-C stops them.")
    urls = [f"http://127.0.0.1:{base + port}/health" for port in (1001, 1002, 1003)]
    eventually("/health", lambda: run("curl", "-fs", "--fail-early", *urls).status == 0)
    return base


def type_in(folder, commands, functions=""):
    """With job control, as in a terminal."""
    # The shell exits before it shows the output of a checked command that fails.
    on_exit = """{ set +ex; kill -9 $(jobs -p); wait; } 2>/dev/null; sed -n "1,2s/^/last output: /p" $printed"""
    terminal = f"export TMPDIR={folder}; set -m; trap '{on_exit}' EXIT\n{functions}"
    output_of("bash", "-c", f"{terminal}\n{manual.PRELUDE}\n{manual.checked(commands)}", cwd=folder, seconds=900)


def test_background_jobs_end_with_their_shell(spawn):
    shell = spawn("bash", "-c", 'set -m; (setsid sleep 300 & echo "$!"); sleep 300 & echo "$! started"; wait')
    shell.wait_for("started")
    jobs = [os.pidfd_open(int(pid)) for pid in shell.output.split()[:2]]
    shell.close()
    assert all(select.select([job], [], [], 60)[0] for job in jobs)


def test_the_cluster_of_the_readme_stores_conversations(patient, spawn, tmp_path):
    start, keys, tests, _ = manual.blocks("README.md")
    assert tests == "scripts/test\n"
    base = start_cluster(spawn, start.strip(), tmp_path)
    type_in(tmp_path, on_ports(base, keys))
    for page in ("docs/agents/building-agents.md", "docs/reference/session-logs.md"):
        (commands,) = manual.blocks(page)
        type_in(tmp_path, on_ports(base, commands))


@pytest.mark.parametrize(
    "printed, matches",
    [
        ("db1   follower 12 keys, 3.1 MiB (kept)", True),
        ("db2 leader 1 key, 0 B (kept)", False),
        ("db1 silent 1 key, 0 B (kept)", False),
        ("db1 leader 1 heap, 0 B (kept)", False),
        ("db1 leader - key, 0 B (kept)", False),
        ("db1 leader 1 key, 0 B (kept) and more", False),
    ],
)
def test_shown_output_must_match_apart_from_figures(tmp_path, printed, matches):
    commands = manual.checked(f"echo '{printed}'; echo done\n#> db1 leader 1 key, 0 B (kept)\n#> done")
    assert (run("bash", "-c", f"export TMPDIR={tmp_path}; {manual.PRELUDE}\n{commands}").status == 0) == matches


@pytest.mark.smoke
@pytest.mark.default_segments
def test_the_readme_starts_administers_and_loads_a_cluster(patient, programs, tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(programs.raftd.parent), prepend=os.pathsep)
    type_in(tmp_path, on_ports(free_base(PORTS), manual.blocks("README.md")[-1]))


@pytest.mark.extended
def test_the_shell_example_of_the_readme_runs_twice_and_leaves_nothing(patient, programs, tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(programs.raftd.parent), prepend=os.pathsep)
    example = on_ports(free_base(PORTS), manual.blocks("README.md")[-1])
    nothing_is_left = 'test -z "$(jobs -pr)$(ls -A)"\n'
    type_in(tmp_path, "mkdir empty; cd empty; TMPDIR=$PWD\n" + 2 * (example + nothing_is_left))


def test_the_diagram_of_the_readme_names_real_folders():
    (diagram,) = manual.blocks("README.md", "text")
    folders = re.findall(r"Sources/[\w/]+", diagram)
    assert folders and [folder for folder in folders if not (REPOSITORY / folder).is_dir()] == []


@pytest.mark.smoke
def test_the_agent_of_the_readme_survives_its_leader(programs, tmp_path):
    (program,) = manual.blocks("README.md", "python")
    (expected,) = re.findall(r"print\(.*\)  # (.+)", program)
    client = REPOSITORY / "clients/python"
    environment = os.environ | {"RAFTD_BIN_DIR": str(programs.raftd.parent), "TMPDIR": str(tmp_path)}
    assert output_of(sys.executable, "-Bc", program, cwd=client / "src", env=environment) == f"{expected}\n"


@pytest.mark.extended
def test_every_command_of_the_guide_prints_what_it_says(patient, programs, tmp_path):
    build, _, commands = "".join(manual.blocks("docs/getting-started.md")).partition("\n")
    assert build == "scripts/build"
    (tmp_path / ".build").mkdir()
    (tmp_path / ".build/release").symlink_to(programs.raftd.parent)
    (tmp_path / "scripts").symlink_to(REPOSITORY / "scripts")
    type_in(tmp_path, on_ports(free_base(PORTS), commands), PATIENT_REMOVALS)


@pytest.mark.ci
@pytest.mark.debian("etcd-client")
def test_etcdctl_works(patient, spawn, tmp_path):
    base = start_cluster(spawn, "scripts/cluster", tmp_path / "new")
    type_in(tmp_path, on_ports(base, manual.blocks("docs/etcd/compatibility.md")[0]))


def test_the_runbook_converts_a_standalone_node_and_recovers_it(programs, node, tmp_path):
    convert, recover = manual.blocks("docs/operations/runbook.md", "bash")
    tools = f'PATH="{programs.raftd.parent}":$PATH; runuser() {{ shift 3; "$@"; }}\n'

    def here(commands):
        commands = commands.replace("127.0.0.1:8001", node.url).replace("/var/lib/raftd", str(tmp_path))
        return tools + re.sub(r"10\.0\.0\.\d", "127.0.0.1", commands).replace("db3", "db1").strip()

    (tmp_path / "heap").write_text("the contents")
    output_of("curl", "-fsST", tmp_path / "heap", f"{node.url}/v1/heaps/heap-1")
    type_in(tmp_path, here(convert))
    assert [chunk.read_text() for chunk in (tmp_path / "cluster-db1/contents").iterdir()] == ["the contents"]

    status, output = run("bash", "-c", here(recover))
    assert status == 1 and "last term" in output
    output_of("bash", "-c", f"{here(recover)} --yes")


@pytest.fixture
def machines(patient, programs, new_cluster, monkeypatch):
    """db1 to db3, not started, and the only nodes that `raftctl` knows."""
    cluster = new_cluster(*STEADY)
    for number, node in enumerate(cluster.nodes, 1):
        node.arguments[node.arguments.index(f"--node-id={node.node_id}")] = f"--node-id=db{number}"
        node.node_id = f"db{number}"
        node.peers = [peer.replace("node", "db") for peer in node.peers]
    monkeypatch.setenv("PATH", str(programs.raftd.parent), prepend=os.pathsep)
    monkeypatch.setenv("RAFTCTL_ENDPOINTS", cluster.nodes[0].cluster_address)
    return cluster


def type_until_shown(folder, commands, functions=""):
    """For `raftctl status`, which lags behind the cluster."""
    script = f"export TMPDIR={folder}\n{functions}\n{manual.PRELUDE}\n{manual.checked(commands)}"
    eventually(commands, lambda: run("bash", "-c", script).status == 0)


@pytest.mark.debian("rclone")
def test_the_operations_pages_show_real_output(machines, spawn, tmp_path, monkeypatch):
    status, health = manual.blocks("docs/operations/monitoring.md")
    (purge,) = manual.blocks("docs/operations/deletion.md")
    last_backup, restorable, _, *backups = manual.blocks("docs/operations/backup.md")
    members = manual.blocks("docs/operations/runbook.md")[-1]
    machines.start(timeout=60)
    type_in(tmp_path, health + members)

    (tmp_path / "my-bucket").mkdir()
    (tmp_path / "rclone.conf").write_text(f"[s3]\ntype = alias\nremote = {tmp_path}\n")
    monkeypatch.setenv("RCLONE_CONFIG", str(tmp_path / "rclone.conf"))
    monkeypatch.setenv("RAFTCTL_REPO", "s3:my-bucket/raftd")
    type_in(tmp_path, "raftctl put greeting hello\nraftctl backup --every 1h")
    type_until_shown(tmp_path, last_backup)
    shipper = spawn("raftctl", "backup", "--follow", "--interval=1s", "--timeout=60", cwd=tmp_path)
    type_in(tmp_path, restorable + "".join(backups))
    shipper.close()
    type_in(tmp_path, "raftctl backup --unschedule")

    fill = """for n in 1 2; do echo '{"append":[{"data":1}]}' | raftctl session write openai/$n; done\n"""
    type_in(tmp_path, fill + manual.blocks("docs/operations/export.md")[0] + purge)
    machines.nodes[2].kill()
    # The leader's row has no round trip.
    type_until_shown(tmp_path, "raftctl transfer db1")
    type_until_shown(tmp_path, status, 'raftctl() { command raftctl "$@" || test $? = 1; }')


@pytest.mark.extended
def test_the_format_is_held_until_the_upgrade_is_finished(machines, tmp_path, monkeypatch):
    _, hold, finish, _ = manual.blocks("docs/operations/upgrade.md")

    def restart_after(commands):
        """Gives the nodes the variables of the unit's drop-in files, as systemd does."""
        type_in(tmp_path, commands.replace("/etc/systemd/system/", ""), "systemctl() { :; }")
        machines.stop()
        with monkeypatch.context() as variables:
            for file in tmp_path.glob("raftd.service.d/*.conf"):
                variables.setenv(*re.fullmatch(r"\[Service]\nEnvironment=(\w+)=(.*)\n", file.read_text()).groups())
            machines.start(timeout=60)

    restart_after(hold)
    assert [node.status(timeout=60)["held_format"] for node in machines.nodes] == [10] * 3
    restart_after(finish)
    eventually("format 11", lambda: all((node.status() or {}).get("log_format") == 11 for node in machines.nodes))
