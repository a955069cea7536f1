"""deploy/prometheus and deploy/grafana, against three nodes and a real Prometheus."""

import json
import re
import subprocess
import time
from contextlib import suppress
from urllib.parse import urlencode

import pytest
from testbed import children
from testbed.client import NoAnswer, NotSent
from testbed.cluster import Cluster
from testbed.ports import LOOPBACK, free_ports
from testbed.programs import REPOSITORY
from testbed.support.callers import Caller
from testbed.support.commands import output_of
from testbed.support.nodes import roles
from testbed.support.secure import Authority
from testbed.support.waiting import eventually
from testbed.timings import HANG_SECONDS, PATIENT_FLAGS

from .promtool import RULES

pytestmark = pytest.mark.debian("prometheus")
TESTS = REPOSITORY / "deploy" / "prometheus" / "raftd.rules.test.yml"
DASHBOARD = REPOSITORY / "deploy" / "grafana" / "raftd.json"
KINDS = REPOSITORY / "Sources" / "Core" / "Diagnostics" / "Trouble+Kind.swift"
JOB = "raftd"
METRIC = re.compile(r"\b(?:raftd|process)_\w+")
WAIT = re.compile(r"(?m)^( *for:) \w+$")


@pytest.fixture
def cluster(programs, tmp_path, cleanup):
    """Each node has served writes and reads, a request has failed, and a queue has jobs. With TLS, for its expiry."""
    authority = Authority(programs.raftctl, tmp_path).file
    flags = [*PATIENT_FLAGS, f"--cluster-ca={authority}", "--http-cert=auto"]
    cluster = cleanup.enter_context(Cluster.on_free_ports(programs, tmp_path, flags, authorities=authority))
    cluster.start()
    for node in cluster.nodes:
        with node.client(node.client_port, timeout=HANG_SECONDS) as client:
            for number in range(50):
                client.put(f"/v1/kv/{node.node_id}/{number}", b"value")
                client.get(f"/v1/kv/{node.node_id}/{number}")
    with node.client(node.client_port, timeout=HANG_SECONDS) as client:
        add_jobs(client)
        assert client.get("/v1/kv/key?consistency=unknown").status == 400
    return cluster


def add_jobs(client):
    """One failed, one running and one waiting."""

    def post(route, **body):
        headers = {"Content-Type": "application/json"}
        answer = client.request("POST", f"/v1/queues/mail/{route}", json.dumps(body).encode(), headers)
        assert answer.status == 200, answer.body
        return answer.json()

    post("jobs", jobs=[{"id": name, "data": None} for name in "abc"])
    job, _ = post("claim", worker="worker", count=2, lease_ttl=3600)["jobs"]
    outcome = {"id": job["id"], "token": job["lease"]["token"], "result": "fatal", "reason": "no such user"}
    post("claim", worker="worker", count=0, outcomes=[outcome])


@pytest.fixture
def prometheus(cluster, tmp_path, cleanup):
    """Queries a Prometheus that scrapes every second, and whose alerts wait 2 s instead of minutes."""
    nodes = cluster.nodes
    (tmp_path / RULES.name).write_text(WAIT.sub(r"\1 2s", RULES.read_text()))
    targets = [{"targets": [f"{n.site.host}:{n.client_port}"], "labels": {"instance": n.node_id}} for n in nodes]
    job = {
        "job_name": JOB,
        "scheme": "https",
        "tls_config": {"ca_file": str(nodes[0].authorities)},
        "static_configs": targets,
    }
    configuration = {
        "global": {"scrape_interval": "1s", "scrape_timeout": "1s", "evaluation_interval": "1s"},
        "rule_files": [RULES.name],
        "scrape_configs": [job],
    }
    # JSON is YAML, too.
    (tmp_path / "prometheus.yml").write_text(json.dumps(configuration, indent=2))
    (port,) = free_ports(1)
    command = ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series"]
    command.append(f"--web.listen-address={LOOPBACK}:{port}")
    cleanup.callback(children.stop, children.start(command, tmp_path / "prometheus.log", cwd=tmp_path))

    def query(expression):
        answer = Caller(port).ask("GET", f"/api/v1/query?{urlencode({'query': expression})}")
        assert answer.status == 200, f"{expression}: {answer.text}"
        return answer.json()["data"]["result"]

    def scrapes_all():
        with suppress(NotSent, NoAnswer, AssertionError):
            return len(query(f'up{{job="{JOB}"}} == 1')) == len(nodes)

    eventually("Prometheus to scrape all nodes", scrapes_all, HANG_SECONDS)
    return query


def test_the_rules_pass_their_unit_tests():
    output_of("promtool", "check", "rules", RULES)
    output_of("promtool", "check", "config", "--syntax-only", RULES.with_name("prometheus.yml"))
    output_of("promtool", "test", "rules", TESTS, seconds=600)


@pytest.mark.ci
def test_the_metrics_are_well_formed_and_include_all_that_are_used(cluster):
    documents = [node.get("/metrics").text for node in cluster.nodes]
    leader, (follower, _) = roles(cluster)
    follower.kill()
    problem = f'raftd_health_problem{{kind="unreachable",severity="degraded",member="{follower.node_id}"}} 1'
    documents.append(eventually("the problem", lambda: problem in (text := leader.get("/metrics").text) and text))
    for document in documents:
        subprocess.run(["promtool", "check", "metrics"], input=document, text=True, check=True)
    exported = set(METRIC.findall("\n".join(documents)))
    for path in (RULES, TESTS, DASHBOARD):
        assert set(METRIC.findall(path.read_text())) - exported == set(), path.name


def test_the_rules_select_only_kinds_that_exist():
    cases = re.findall(r"(?m)^ +case (.+)", KINDS.read_text())
    kinds = {case.split(" = ")[-1].strip('"') for line in cases for case in line.split(", ")}
    selectors = re.findall(r'kind[=!~]+"(.+?)"', RULES.read_text())
    assert {kind for selector in selectors for kind in selector.split("|")} - kinds == {"voter"}


def test_a_node_that_was_down_has_one_row_in_the_dashboard(tmp_path):
    (panel,) = [panel for panel in json.loads(DASHBOARD.read_text())["panels"] if panel["title"] == "Nodes"]
    query = panel["targets"][0]["expr"].replace("$job", JOB)
    series = [
        {"series": f'up{{job="{JOB}", instance="db1"}}', "values": "1 0 1"},
        {"series": f'raftd_check_ok{{job="{JOB}", instance="db1", check="disk"}}', "values": "1 stale 0"},
    ]
    checks = [
        {"expr": query, "eval_time": f"{minute}m", "exp_samples": [{"labels": '{instance="db1"}', "value": value}]}
        for minute, value in enumerate([2, 0, 1])
    ]
    test = {"interval": "1m", "input_series": series, "promql_expr_test": checks}
    (tmp_path / "test.yml").write_text(json.dumps({"tests": [test]}))
    output_of("promtool", "test", "rules", tmp_path / "test.yml")


def test_alerts_fire_when_leaders_die_and_every_panel_has_data(cluster, prometheus):
    def firing():
        alerts = [each["metric"] for each in prometheus('ALERTS{alertstate="firing"}')]
        return {(alert["alertname"], alert.get("member", alert.get("instance"))) for alert in alerts}

    def kill(victim, *alerts):
        expected = {("RaftdNotScraped", victim.node_id), *alerts}
        # On a busy machine a scrape may time out, and its alert fires until the next one.
        wait_empty("alerts fire before the kill", lambda: expected & firing())
        victim.kill()
        wait_empty("alerts do not fire", lambda: expected - firing())

    queries = [
        target["expr"].replace("$job", JOB).replace("$__rate_interval", "1m")
        for panel in json.loads(DASHBOARD.read_text())["panels"]
        for target in panel.get("targets", [])
    ]
    leader = cluster.wait_leader()
    kill(leader, ("RaftdMemberSilent", leader.node_id), ("RaftdNextLossStopsWrites", None))
    wait_empty("dashboard queries have no result", lambda: [query for query in queries if not prometheus(query)])
    wait_empty("alerts do not fire", lambda: {("RaftdJobsFailed", None)} - firing())
    kill(cluster.wait_leader(), ("RaftdNoLeader", None))


def wait_empty(problem, find):
    deadline = time.monotonic() + HANG_SECONDS
    while found := find():
        assert time.monotonic() < deadline, f"{problem}: {found}"
        time.sleep(0.2)
