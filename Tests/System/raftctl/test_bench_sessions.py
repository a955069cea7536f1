"""raftctl bench --workload sessions: what it writes, what its verification catches, and what it deletes."""

import json
import signal
import subprocess
from urllib.parse import quote

import pytest
from testbed.client import Answer
from testbed.ports import LOOPBACK, free_ports
from testbed.support.callers import api
from testbed.support.commands import output_of, run
from testbed.support.waiting import eventually

from .relay import Relay

PROBLEMS = ("missing", "duplicated", "reordered")


@pytest.fixture
def bench(programs):
    """Returns the command for a node's URL."""
    command = [programs.raftctl, "bench", "--workload=sessions", "--timeout=60"]
    return lambda url, *words: [*command, "--endpoints", url, *words]


def stored(node):
    """The names of the logs, and the tags of the heaps."""
    logs = api(node).ask("GET", "/v1/sessions?limit=1000").json()["sessions"]
    return logs, {item["heap"]: item["tags"] for item in api(node).ask("GET", "/v1/heaps?limit=1000").json()["results"]}


def append(node, log, heap, tags):
    step = {"output_heap": heap, "code": "mine", "tags": tags}
    assert api(node).ask("POST", f"/v1/sessions/{quote(log, safe='')}/entries", json=step).status == 201


def tampering(tamper):
    """Returns the function of a `Relay` that passes each append to `tamper`."""

    def respond(method, _target, body, forward):
        if method != "POST":
            return forward(body)
        document = tamper(json.loads(body), lambda step: forward(json.dumps(step)).json())
        return Answer(201, json.dumps(document).encode(), None)

    return respond


def planted(fault, target):
    """Returns a function that mistreats the step `target` of a run with one log and one connection."""
    held = []

    def tamper(step, send):
        number = int(step["tags"]["step"])
        if number == target + 1 and held:
            response = send(step)
            send(held.pop())
            return response | ({"index": number} if fault == "swapped" else {})
        if number != target:
            return send(step)
        if fault == "doubled":
            return [send(step), send(step)][0]
        if fault in ("untagged", "altered", "none"):
            return send(step | {"untagged": {"tags": {}}, "altered": {"code": step["code"] + "."}, "none": {}}[fault])
        if fault != "lost":
            held.append(step)
        # A late append is acknowledged with the index that it will get, after the next one.
        return {"index": number + (fault == "late"), "revision": 1}

    return tamper


@pytest.mark.parametrize(
    ("fault", "expected"),
    [
        ("none", (0, 0, 0)),
        ("altered", (1, 0, 0)),
        ("untagged", (1, 0, 0)),
        ("lost", (1, 0, 1)),
        ("doubled", (0, 1, 0)),
        ("swapped", (0, 0, 2)),
        ("late", (0, 0, 1)),
    ],
)
def test_the_verification_catches_a_planted_fault(bench, node, cleanup, random, fault, expected):
    """After a lost append, the next one gets the same index."""
    relay = Relay(cleanup, node, tampering(planted(fault, random.randrange(19))))
    flags = ["--count=20", "--sessions=1", "--connections=1", "--cleanup", "--output=json"]
    done = subprocess.run(bench(relay.url, *flags), stdout=subprocess.PIPE)
    report = json.loads(done.stdout)
    assert tuple(report[name] for name in PROBLEMS) == expected
    assert report["errors"] == ({"stale read": 1} if fault in ("lost", "swapped", "late") else {})
    assert done.returncode == (fault != "none")
    assert stored(node) == ([], {})


def test_every_append_is_verified_on_every_node(bench, cluster):
    """Each log has several pages, and concurrent appends."""
    flags = ["--count=2100", "--sessions=2", "--connections=30", "--cleanup", "--output=json"]
    report = json.loads(subprocess.check_output(bench(cluster.nodes[0].url, *flags)))
    assert [report[name] for name in PROBLEMS] == [0, 0, 0] and len(report["checked"]) == 3
    assert report["sent"] == 2100 + report["appends"]["answered"]
    assert report["logs_deleted"] == 2 and report["heaps_deleted"] >= report["appends"]["answered"] > 2000
    assert stored(cluster.nodes[0]) == ([], {})


def test_cleanup_deletes_the_data_of_all_runs_and_nothing_else(bench, node):
    report = output_of(*bench(node.url, "--count=12", "--sessions=5"))
    logs, heaps = stored(node)
    prefix = logs[0].removesuffix("log-0")
    assert (len(logs), len(heaps)) == (5, 12) and heaps[f"{prefix}heap-7"] == {"session": logs[2], "step": "7"}
    assert f"5 left, under {prefix}" in report and f"12 left, under {prefix}" in report

    append(node, "bench/notes", "bench/heap-1", {"step": "1", "session": "bench/notes"})
    append(node, f"{prefix}log-99", f"{prefix}heap-99", {"step": "99", "session": logs[0], "owner": "me"})
    append(node, f"{prefix}log-99", "mine", {"step": "1"})
    append(node, f"{prefix}notes", f"{prefix}heap-100", {"step": "1", "session": logs[0]})
    assert api(node).ask("PUT", f"/v1/heaps/{quote(f'{prefix}heap-0', safe='')}", "contents").status == 201
    assert api(node).put("bench/00000000", "0" * 20 + "....").status == 201
    all_logs, all_heaps = stored(node)
    others = sorted(set(all_logs) - set(logs)), {name: all_heaps[name] for name in all_heaps.keys() - heaps.keys()}

    output_of(*bench(node.url, "--count=3"))
    assert output_of(*bench(node.url, "--cleanup", "--count=0")) == "8 logs and 15 heaps deleted\n"
    assert stored(node) == others
    assert api(node).ask("GET", f"/v1/heaps/{quote(f'{prefix}heap-0', safe='')}").text == "contents"
    assert api(node).get("bench/00000000").status == 200


def test_cleanup_follows_control_c(bench, node, spawn):
    command = spawn("env", "--default-signal", *bench(node.url, "--cleanup", "--rate=200", "--duration=10m"))
    eventually("the first logs", lambda: stored(node)[0])
    command.process.send_signal(signal.SIGINT)
    assert command.wait() == -signal.SIGINT
    assert stored(node) == ([], {})


def test_a_run_that_fills_the_cluster_deletes_only_its_own_data(bench, started_node):
    node = started_node("--max-state-size=4MiB", "--archive-after=never")
    output_of(*bench(node.url, "--count=3"))
    earlier = stored(node)
    status, output = run(*bench(node.url, "--count=100000", "--sessions=100000", "--value-size=2000"), seconds=300)
    assert status == 1 and "the cluster is full" in output, output
    assert stored(node) == earlier


def test_an_option_of_another_workload_is_rejected(bench):
    address = f"{LOOPBACK}:{free_ports(1)[0]}"
    for flags in [
        "--keys=5",
        "--reads=5",
        "--sessions=0",
        "--workload=puts --reads=5",
        "--workload=mixed --sessions=5",
    ]:
        status, output = run(*bench(address, *flags.split()))
        assert status == 64 and flags.split()[-1].partition("=")[0] in output, output
