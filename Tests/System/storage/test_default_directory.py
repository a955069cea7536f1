"""Nodes without --data-dir, in mount namespaces whose /tmp and home directory are folders of the test."""

import os
import shutil
import signal
import subprocess
from pathlib import Path

import pytest
from testbed.node import Node, Site
from testbed.ports import free_ports
from testbed.support.callers import api
from testbed.support.commands import run, shared_library
from testbed.support.healing import until_served
from testbed.support.nodes import PATIENCE, start
from testbed.support.waiting import eventually, wait_logged

pytestmark = pytest.mark.root

DEFAULT = "/tmp/mcp-v8-sessions"
CRASH = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
int raise(int);
static int calls;
#define STEP(name) long name(long a, long b, long c, long d) { \
    if (++calls == atoi(getenv("CRASH_AT"))) raise(9); \
    return ((long (*)(long, long, long, long))dlsym(RTLD_NEXT, #name))(a, b, c, d); }
STEP(rename) STEP(unlink) STEP(rmdir) STEP(symlink) STEP(mkdir) STEP(syncfs)
"""
"""Kills the process before its CRASH_AT-th step of a move."""


class Machine:
    def __init__(self, folder: Path, programs, cleanup):
        self.folder, self.programs, self.cleanup = folder, programs, cleanup
        self.tmp, self.home = folder / "tmp", folder / "home"
        self.old_root, self.new_root = self.tmp / "mcp-v8-sessions", self.home / ".local/state/raftd"
        self.tmp.mkdir(parents=True)
        self.home.mkdir()
        self.mounts = [(programs.raftd.parent, "/mnt"), (self.home, "/srv"), (self.tmp, "/tmp")]
        self.commands: list[str] = []
        """Run before each program, after the mounts."""
        self.user = ""

    @property
    def launcher(self):
        mounts = [f"mount --rbind '{source}' {target}" for source, target in self.mounts]
        script = "; ".join([*mounts, *self.commands, "cd /", f'HOME=/srv exec {self.user} "$@"'])
        return ("unshare", "--mount", "sh", "-ec", script, "sh")

    def cover(self, folder, kind):
        """Gives each later process an empty tmpfs there, or an overlay on what is there, as a new container has."""
        layers = "mount -t tmpfs none /media; mkdir /media/upper /media/work"
        overlay = f"-o lowerdir={folder},upperdir=/media/upper,workdir=/media/work,redirect_dir=off"
        self.commands += [layers, f"mount -t {kind} {overlay if kind == 'overlay' else ''} none {folder}"]

    def node(self, *flags, is_member=True):
        cluster, client = free_ports(2)
        words = ["/mnt/raftd", f"--http-port={client}", *PATIENCE, *flags]
        words += [f"--cluster-port={cluster}", f"--advertise-addr=127.0.0.1:{cluster}"] if is_member else []
        log, site = self.folder / "node.log", Site(launcher=self.launcher)
        node = Node("node1", cluster * is_member, client, words, self.new_root, log, site)
        self.cleanup.callback(lambda: node.is_running and node.kill())
        return node

    def run(self, *words):
        return run(*self.launcher, *words, stdin=subprocess.DEVNULL)

    def reboot(self):
        shutil.rmtree(self.tmp)
        self.tmp.mkdir()


def store(node):
    start(node)
    assert until_served(lambda key: api(node).put(key, "paid"), "order").status == 201
    node.stop()


def expect_stored(node):
    start(node)
    assert until_served(api(node).get, "order").text == "paid"
    node.stop()


@pytest.fixture
def machine(tmp_path, programs, cleanup):
    return Machine(tmp_path, programs, cleanup)


@pytest.mark.ci
@pytest.mark.parametrize(("flags", "name"), [([], "sessions"), ([f"--data-dir={DEFAULT}/"], "cluster-node1")])
def test_data_survives_a_reboot(machine, flags, name):
    node = machine.node(*flags, is_member=name != "sessions")
    store(node)
    assert os.readlink(machine.old_root / name) == f"/srv/.local/state/raftd/{name}"
    machine.reboot()
    for path in [], [DEFAULT], [f"{DEFAULT}/{name}"]:
        status, output = machine.run("/mnt/raftctl", "inspect", *path, "--data=order")
        assert status == 0 and "paid" in output, output
    if node.cluster_port:
        assert machine.run("/mnt/raftd", "recover", "--force-single", "--yes").status == 0
    expect_stored(node)
    assert (machine.old_root / name).is_symlink()


def test_a_restore_into_the_default_survives_a_reboot(machine, programs, node):
    assert api(node).put("order", "paid").status == 201
    assert run(programs.raftctl, "backup", machine.home / "backup", "--endpoints", node.url).status == 0
    member = machine.node()
    target = [DEFAULT, "--node-id=node1", f"--advertise-addr={member.cluster_address}"]
    assert machine.run("/mnt/raftctl", "restore", "/srv/backup", *target).status == 0
    machine.reboot()
    expect_stored(member)


@pytest.mark.parametrize("mounted", ["", "cluster-node1"])
def test_a_mount_point_is_used_in_place(machine, mounted):
    (volume := machine.home / "volume").mkdir()
    (machine.old_root / mounted).mkdir(parents=True)
    machine.mounts.append(("/srv/volume", f"{DEFAULT}/{mounted}"))
    store(machine.node())
    assert list(volume.rglob("FORMAT")) and not machine.new_root.exists()


@pytest.fixture
def on_disk(machine):
    """A machine whose folders are on neither a tmpfs nor an overlay."""
    if run("stat", "-fc%T", machine.folder).output.strip() in ("tmpfs", "overlayfs"):
        pytest.skip("the test's folder must be on a disk")
    return machine


@pytest.mark.parametrize("kind", ["overlay", "tmpfs"])
@pytest.mark.parametrize("before", ["nothing", "data", "link"])
def test_a_volume_at_tmp_outlasts_the_home(on_disk, new_node, kind, before):
    machine = on_disk
    machine.cover("/srv", kind)
    if before == "data":
        store(original := new_node())
        shutil.copytree(original.directory, machine.old_root / "sessions")
    else:
        if before == "link":
            machine.old_root.mkdir()
            (machine.old_root / "sessions").symlink_to("/srv/.local/state/raftd/sessions")
        store(node := machine.node(is_member=False))
        assert ("no longer exists" in node.logged) == (before == "link")
    for _ in range(2):
        expect_stored(machine.node(is_member=False))
    assert (machine.old_root / "sessions/FORMAT").exists()
    assert "paid" in machine.run("/mnt/raftctl", "inspect", "--data=order").output


def test_a_restore_replaces_the_link_to_a_lost_home(on_disk, programs, node):
    assert api(node).put("order", "paid").status == 201
    assert run(programs.raftctl, "backup", on_disk.tmp / "backup", "--endpoints", node.url).status == 0
    on_disk.old_root.mkdir()
    (on_disk.old_root / "cluster-node1").symlink_to("/srv/.local/state/raftd/cluster-node1")
    on_disk.cover("/srv", "tmpfs")
    member = on_disk.node()
    target = [DEFAULT, "--node-id=node1", f"--advertise-addr={member.cluster_address}"]
    assert on_disk.run("/mnt/raftctl", "restore", "/tmp/backup", *target).status == 0
    expect_stored(member)


@pytest.mark.parametrize("owner", [0, 4242])
def test_a_container_does_not_start_beside_another_users_folder(on_disk, owner):
    on_disk.old_root.mkdir()
    os.chown(on_disk.old_root, owner, owner)
    on_disk.cover("/srv", "tmpfs")
    on_disk.user = "setpriv --reuid 65534 --regid 65534 --clear-groups"
    for more in [], ["--check-config"]:
        status, output = on_disk.run(*on_disk.node().arguments, *more)
        assert status == 1 and "belongs to another user" in output, output


def test_a_volume_below_the_home_is_used(on_disk):
    (on_disk.tmp / "volume").mkdir()
    on_disk.cover("/srv", "tmpfs")
    on_disk.commands.append("mkdir /srv/.local; mount --bind /tmp/volume /srv/.local")
    store(on_disk.node())
    assert (on_disk.tmp / "volume/state/raftd/cluster-node1/FORMAT").exists()


def test_data_in_a_containers_home_stays_in_use(on_disk):
    store(on_disk.node())
    on_disk.reboot()
    on_disk.cover("/srv", "overlay")
    expect_stored(node := on_disk.node())
    assert "is lost with the container" in node.logged


@pytest.mark.parametrize("obstacle", ["layer", "group"])
def test_a_move_needs_neither_a_rename_nor_the_group(on_disk, new_node, obstacle):
    store(original := new_node())
    shutil.copytree(original.directory, on_disk.old_root / "sessions")
    if obstacle == "layer":
        on_disk.cover("/tmp", "overlay")
    else:
        assert run("chown", "-R", "65534:4242", on_disk.tmp, on_disk.home).status == 0
        on_disk.user = "setpriv --reuid 65534 --regid 65534 --clear-groups"
    expect_stored(node := on_disk.node(is_member=False))
    assert f"moving {DEFAULT}/sessions to /srv/.local/state/raftd/sessions" in node.logged
    assert (on_disk.new_root / "sessions/FORMAT").stat().st_mode & 0o777 == 0o600


def test_another_home_does_not_hide_the_data(machine):
    store(node := machine.node())
    (machine.home / "other").mkdir()
    for more in [], ["--check-config"]:
        status, output = machine.run("env", "HOME=/srv/other", *node.arguments, *more)
        assert status == 1 and "/srv/.local/state/raftd/cluster-node1" in output and "/srv/other/.local" in output
    inspection = ["/mnt/raftctl", "inspect", f"{DEFAULT}/cluster-node1", "--data=order"]
    assert "paid" in machine.run("env", "HOME=/srv/other", *inspection).output
    expect_stored(node)


def test_a_crash_at_any_step_of_the_move_loses_nothing(tmp_path, programs, cleanup, new_node, random):
    store(original := new_node())
    library = shared_library(CRASH, tmp_path)
    crashes = 0
    for step in range(1, 200):
        machine = Machine(tmp_path / f"step-{step}", programs, cleanup)
        shutil.copytree(original.directory, machine.old_root / "sessions")
        shutil.copy(library, machine.home)
        crashing = ["env", "LD_PRELOAD=/srv/preloaded.so"]
        if machine.run(*crashing, f"CRASH_AT={step}", "/mnt/raftd").status != -signal.SIGKILL:
            break
        crashes += 1
        machine.run(*crashing, f"CRASH_AT={random.randint(1, 20)}", "/mnt/raftd")
        if not (machine.old_root / "sessions" / "FORMAT").exists():
            machine.reboot()
        expect_stored(machine.node(is_member=False))
        assert os.listdir(machine.new_root) == os.listdir(machine.old_root) == ["sessions"]
        assert (machine.old_root / "sessions").is_symlink()
        shutil.rmtree(machine.folder)
    assert 14 <= crashes < 190


def test_a_move_to_a_full_disk_changes_nothing(machine, new_node):
    store(original := new_node())
    shutil.copytree(original.directory, machine.old_root / "sessions")
    # The data moves to a home in memory only if /tmp is in memory too.
    small = f"""mount --bind /tmp /media; mount -t tmpfs none /tmp; mv /media/mcp-v8-sessions /tmp
        mount -t tmpfs -o size=16k none /srv; /mnt/raftd || ls -A /srv/.local/state/raftd; mv {DEFAULT} /media"""
    output = machine.run("sh", "-ec", small).output
    assert output.endswith("free up disk space\n"), output
    expect_stored(machine.node(is_member=False))


def test_only_a_stopped_single_node_with_data_keeps_its_neighbour_from_starting(machine):
    alone, member = machine.node(is_member=False), machine.node()
    start(alone)
    until_served(api(alone).get, "order")
    alone.stop()
    store(member)
    renamed = machine.node("--node-id=db1")
    status, output = machine.run(*renamed.arguments)
    assert status == 1 and "--node-id node1" in output and not (machine.new_root / "cluster-db1").exists()
    assert machine.run(*renamed.arguments, "--check-config", "--join=127.0.0.1:1").status == 0
    start(member)
    assert machine.run(*renamed.arguments, "--check-config").status == 0


def test_a_removed_member_does_not_keep_its_neighbour_from_starting(machine):
    first, second = machine.node(), machine.node("--node-id=node2")
    store(first)
    start(first, second)
    change = {"node_id": "node2", "addr": second.cluster_address}
    eventually("the join", lambda: first.administer("/raft/join", change).status == 200)
    eventually("the data", lambda: second.is_ready and api(second).get("order").status == 200)
    eventually("the leave", lambda: first.administer("/raft/leave", {"node_id": "node2"}).status == 200)
    wait_logged(second, "node2 was removed")
    second.stop()
    assert machine.run(*machine.node("--node-id=node3").arguments, "--check-config").status == 0
