"""deploy/k6/load.js, in k6 from conda-forge."""

import json
import os
import signal

import pytest
from testbed import manual
from testbed.programs import REPOSITORY
from testbed.support.callers import api
from testbed.support.commands import run
from testbed.support.conda import require_conda
from testbed.support.secure import secure_cluster
from testbed.support.waiting import eventually

pytestmark = pytest.mark.nightly(job="integrations", short=True)

SCRIPT = REPOSITORY / "deploy/k6/load.js"
THRESHOLDS_CROSSED = 99
"""An exit status of k6."""
PATIENT = {"RATE": 50, "DURATION": "2s", "CONNECTIONS": 120, "MAX_P99": 60_000}
"""Each operation can have its own connection, so that a slow machine crosses no threshold."""


@pytest.fixture(autouse=True)
def k6():
    require_conda("k6", ["k6"], ["k6"])


def command(nodes, **variables):
    """An empty --address turns off k6's own HTTP server."""
    variables = {"URLS": ",".join(node.url for node in nodes)} | PATIENT | variables
    flags = [f"--env={name}={value}" for name, value in variables.items()]
    return ["k6", "run", "--no-usage-report", "--address=", "--quiet", *flags, SCRIPT]


@pytest.fixture
def load(tmp_path):
    """Returns the exit status, the metrics, and the names of those that have crossed a threshold."""

    def load(nodes, **variables):
        summary = tmp_path / "summary.json"
        status, output = run(*command(nodes, **variables), f"--summary-export={summary}", seconds=300)
        print(output)
        metrics = json.loads(summary.read_text())["metrics"]
        return status, metrics, {name for name, each in metrics.items() if any(each.get("thresholds", {}).values())}

    return load


def stored(node, token=None):
    """The names of the keys, session logs and tagged heaps."""
    names = [entry["key"] for entry in api(node, token).ask("GET", "/v1/kv").json()["entries"]]
    names += api(node, token).ask("GET", "/v1/sessions").json()["sessions"]
    return names + [item["heap"] for item in api(node, token).ask("GET", "/v1/heaps").json()["results"]]


@pytest.mark.parametrize(("workload", "write_share"), [("puts", 1), ("mixed", 0.2), ("sessions", 1)])
def test_a_workload_passes_on_three_nodes_and_deletes_only_its_own_data(steady_cluster, load, workload, write_share):
    leader = steady_cluster.wait_leader()
    assert api(leader).put("bench/k6-mine", "mine").status == 201
    step = {"output_heap": "bench/heap", "code": "mine", "tags": {"owner": "me"}}
    assert api(leader).ask("POST", "/v1/sessions/bench%2Flog/entries", json=step).status == 201
    before = leader.status()["commit_index"]
    status, metrics, crossed = load(steady_cluster.nodes, WORKLOAD=workload, SESSIONS=7)
    assert (status, crossed) == (0, set())
    assert metrics["operations"]["count"] == metrics["iterations"]["count"] > 0
    assert leader.status()["commit_index"] - before >= write_share * metrics["operations"]["count"]
    assert stored(leader) == ["bench/k6-mine", "bench/log", "bench/heap"]


def test_failed_requests_cross_a_threshold(steady_cluster, load):
    leader = steady_cluster.wait_leader()
    down = next(node for node in steady_cluster.nodes if node is not leader)
    down.kill()
    status, metrics, crossed = load([down, leader])
    assert (status, crossed) == (THRESHOLDS_CROSSED, {"checks"})
    assert 0 < metrics["operations"]["count"] < metrics["iterations"]["count"] and stored(leader) == []


def test_overload_crosses_thresholds(steady_cluster, load):
    flags = {"RATE": 5000, "CONNECTIONS": 3, "VALUE_SIZE": 1_000_000, "KEYS": 1, "MAX_P99": 1}
    status, _, crossed = load(steady_cluster.nodes, **flags)
    assert (status, crossed) == (THRESHOLDS_CROSSED, {"dropped_iterations", "operation_duration"})


def test_control_c_deletes_several_pages_of_logs_and_tags(member, spawn):
    k6 = spawn(*command([member], WORKLOAD="sessions", RATE=500, SESSIONS=100_000, DURATION="10m"))
    eventually("a second page", lambda: api(member).ask("GET", "/v1/sessions?limit=1000").json().get("next"))
    k6.process.send_signal(signal.SIGINT)
    assert k6.wait(300) != 0 and stored(member) == [], k6.output


def test_a_secured_cluster_needs_the_token(programs, tmp_path, monkeypatch, load):
    with secure_cluster(programs, tmp_path) as secure:
        monkeypatch.setenv("SSL_CERT_FILE", str(secure.authority.file))
        status, _, crossed = load(secure.cluster.nodes)
        assert status != 0 and crossed == {"checks", "operations"}
        token = tmp_path / "token"
        token.write_text(f"{secure.token}\n")
        assert load(secure.cluster.nodes, TOKEN_FILE=token, WORKLOAD="sessions")[0] == 0
        assert stored(secure.cluster.wait_leader(), secure.token) == []


@pytest.mark.parametrize("variable", ["URLS=", "WORKLOAD=heaps", "RATE=0", "MAX_P99=fast"])
def test_a_bad_variable_is_named(member, variable):
    name, value = variable.split("=")
    status, output = run(*command([member], **{name: value}))
    assert status != 0 and f"{name} must" in output and stored(member) == [], output


def test_the_command_of_the_guide_passes(steady_cluster):
    (text,) = (block for block in manual.blocks("docs/operations/load-testing.md") if block.startswith("k6 "))
    for number, node in enumerate(steady_cluster.nodes, 1):
        text = text.replace(f"http://10.0.0.{number}:8001", node.url)
    assert "10.0.0." not in text and "--no-usage-report" in text
    patient = {name: str(value) for name, value in PATIENT.items()}
    status, output = run("bash", "-c", f"{text.strip()} --address=", cwd=REPOSITORY, env=os.environ | patient)
    assert status == 0, output
