"""Arguments on their way in, answers on their way out: nothing is lost or changed without a word."""

import os

import pytest
from testbed.ports import free_ports
from testbed.support.callers import api
from testbed.support.commands import run, shared_library
from testbed.support.waiting import eventually

MOVES_ENVIRONMENT = """
#include <stdlib.h>
__attribute__((constructor)) static void f(void) { setenv("MOVED", "1", 1); }
"""


@pytest.fixture
def shell(programs, tmp_path):
    """Runs a line in which $0 is the folder of the programs and $1 that of the test."""
    folders = programs.raftd.parent, tmp_path
    # Without word splitting, the folders may contain spaces.
    return lambda line, **more: run("bash", "-c", f"IFS=; {line}", *folders, env=os.environ | more)


def test_a_preloaded_library_hides_no_argument(shell, tmp_path):
    """Swift looks for the arguments behind the environment, which a library may have moved."""
    library = shared_library(MOVES_ENVIRONMENT, tmp_path)
    assert shell("$0/raftd --version", LD_PRELOAD=library)[1].startswith("raftd ")
    assert shell("$0/raftctl --version", LD_PRELOAD=library)[1].startswith("raftctl ")
    assert shell("$0/raftsim plan --seed 1", LD_PRELOAD=library)[0] == 0


@pytest.mark.parametrize(
    "line",
    [
        r"raftd --session-db-path $1/$'\xff'",
        r"raftd --session-db-path=$1/$'\xff'",
        r"raftctl get $'k\xff'",
        r"raftctl put $'k\xff' v",
        r"raftctl put $'k\xff' $'k\xff'",
        r"raftctl del $'k\xff'",
        r"raftctl list $'k\xff'",
        r"raftctl list --start-after $'k\xff'",
        r"raftctl watch $'k\xff'",
        r"raftctl txn $'k\xff'",
        r"raftctl backup $1/$'k\xff'",
        r"raftctl restore $1/$'k\xff' $1/data --cluster-port 1",
        r"raftctl inspect $1/$'k\xff'",
        r"raftctl $'k\xff'",
        r"raftsim check-history $1/$'k\xff'",
    ],
)
def test_a_name_that_is_no_text_is_refused(line, shell, tmp_path):
    status, output = shell(f"$0/{line}", RAFTCTL_ENDPOINTS=f"127.0.0.1:{free_ports(1)[0]}")
    assert status == 64
    assert r"\xff" in output and len(output.splitlines()) == 1
    assert os.listdir(tmp_path) == []


def test_a_variable_that_is_no_text_is_refused(shell, tmp_path):
    message = f"'RAFTD_SESSION_DB_PATH={tmp_path}/\\xff' is not UTF-8, as names, keys and paths must be\n"
    assert shell(r"RAFTD_SESSION_DB_PATH=$1/$'\xff' $0/raftd --http-port 0") == (64, message)


def test_values_go_as_they_are(shell, member):
    at = f"--endpoints {member.cluster_address}"
    line = rf"$0/raftctl put k $'Stra\xdfe\n' {at} >$1/told && $0/raftctl get k {at} | od -An -tx1"
    assert shell(line) == (0, " 53 74 72 61 df 65 0a\n")


def test_a_key_that_is_put_with_a_ttl_expires(shell, member):
    raftctl = f"$0/raftctl --endpoints {member.cluster_address}"
    assert shell(f"{raftctl} put short v --ttl 1s && {raftctl} put long v --ttl 1h")[0] == 0
    eventually("the expiry of the key", lambda: shell(f"{raftctl} get short")[0] == 2)
    assert shell(f"{raftctl} get long")[0] == 0


def test_an_answer_that_is_lost_is_a_failure(shell, member):
    api(member).put("k", "v")
    at = f"--endpoints {member.cluster_address}"
    remote = [
        "get k",
        "put k v",
        "list",
        "list --keys-only",
        "status",
        "members",
        "watch --from-revision 1",
        "backup -",
    ]
    local = [f"inspect {member.directory}", "--help", "--version", "get --help"]
    commands = [f"raftctl {words} {at}" for words in remote] + [f"raftctl {words}" for words in local]
    for command in [*commands, "raftd --help", "raftd --version", "raftsim plan --seed 1"]:
        found = shell(f"$0/{command} >/dev/full")
        assert found == (1, "cannot write to standard output: No space left on device\n"), command
    # A reader that has seen enough has lost nothing.
    assert shell(f"set -o pipefail; $0/raftctl list {at} | true") == (0, "")
