"""SIGTERM while a node writes or loads a large snapshot."""

from testbed.node import Site
from testbed.support.callers import api
from testbed.support.commands import shared_library
from testbed.support.nodes import start
from testbed.support.waiting import eventually, wait_status

SLOW_FILE = r"""
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
static void delay(int file, const char *variable) {
    char link[64], path[4096] = "", *name = getenv(variable);
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    if (!name || readlink(link, path, sizeof path - 1) < 0 || !strstr(path, name)) return;
    close(open(getenv("BEGUN"), O_CREAT | O_WRONLY, 0600));
    usleep(400000);
}
int fdatasync(int file) {
    delay(file, "SLOW_SYNC");
    return ((__typeof__(fdatasync) *)dlsym(RTLD_NEXT, "fdatasync"))(file);
}
ssize_t pread(int file, void *bytes, size_t count, off_t offset) {
    delay(file, "SLOW_READ");
    return ((__typeof__(pread) *)dlsym(RTLD_NEXT, "pread"))(file, bytes, count, offset);
}
"""
"""Delays each MiB of one file, so that a snapshot of COUNT MB takes longer than a stop may."""
COUNT = 32
FLAGS = [f"--snapshot-entries={COUNT}"]


def slow_down(node, setting, folder):
    """Returns the file that appears with the first delay."""
    begun = folder / "begun"
    node.site = Site(launcher=("env", f"LD_PRELOAD={shared_library(SLOW_FILE, folder)}", setting, f"BEGUN={begun}"))
    return begun


def fill(node):
    eventually("the node to be ready", lambda: node.is_ready)
    for number in range(COUNT):
        assert api(node).put(f"key{number}", bytes(1 << 20)).status == 201


def expect_filled(node):
    node.site = Site()
    start(node)
    eventually("the last key", lambda: len(api(node).get(f"key{COUNT - 1}", stale=True).body) == 1 << 20)


def test_a_stop_abandons_the_snapshot_that_is_being_written(new_node, tmp_path):
    node = new_node(*FLAGS)
    begun = slow_down(node, "SLOW_SYNC=/data/writing", tmp_path)
    start(node)
    fill(node)
    eventually("a snapshot to begin", begun.exists)
    assert node.stop() == 0 and "abandoned the snapshot" in node.logged
    assert not list((node.directory / "data").iterdir())
    expect_filled(node)


def test_a_stop_abandons_the_snapshot_that_is_being_loaded(new_cluster, tmp_path):
    cluster = new_cluster(*FLAGS, count=2, joins=True)
    leader, learner = cluster.nodes
    start(leader)
    fill(leader)
    wait_status(leader, "to compact its log", lambda status: status["first_log_index"] > 1)
    learner.arguments.append("--join-as-learner")
    begun = slow_down(learner, "SLOW_READ=/data/receiving", tmp_path)
    start(learner)
    eventually("the snapshot to be loaded", begun.exists)
    assert learner.stop() == 0
    expect_filled(learner)
