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

    @property
    def launcher(self):
        mounts = "; ".join(f"mount --rbind '{source}' {target}" for source, target in self.mounts)
        return ("unshare", "--mount", "sh", "-ec", f'{mounts}; cd /; HOME=/srv exec "$@"', "sh")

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
    small = "mount -t tmpfs -o size=16k none /srv; /mnt/raftd || ls -A /srv/.local/state/raftd"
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
