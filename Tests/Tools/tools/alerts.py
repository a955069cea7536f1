"""Usage: scripts/prove/alerts

Holds deploy/prometheus and deploy/grafana against three live nodes: their metrics are well formed, the alerts pass
their tests, and every metric that alerts and dashboard name exists. Then a Prometheus scrapes the nodes, of which two
are killed one after the other: the alerts for that must fire, and every query of the dashboard must have an answer.
Takes a minute or two. Exit status 1 if one of these does not hold.
"""

import json
import re
import subprocess
import time
import urllib.error
import urllib.parse
import urllib.request
from collections.abc import Callable, Collection
from pathlib import Path

from testbed import children
from testbed.cluster import Cluster
from testbed.node import Node, NodeFailure
from testbed.operator import Operator
from testbed.packages import require_debian
from testbed.ports import LOOPBACK, free_ports
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.timings import HANG_SECONDS, PATIENT_FLAGS

RULES = REPOSITORY / "deploy" / "prometheus" / "raftd.rules.yml"
TESTS = REPOSITORY / "deploy" / "prometheus" / "raftd.rules.test.yml"
DASHBOARD = REPOSITORY / "deploy" / "grafana" / "raftd.json"
JOB = "raftd"
METRIC = re.compile(r"\b(?:raftd|process)_\w+")
WAIT = re.compile(r"(?m)^( *for:) \w+$")

Alert = tuple[str, str | None]
"""Its name, and the node that it names."""


class Prometheus:
    """Started on entry to a `with`, stopped on exit. It scrapes and judges every second, and alerts wait 2 s instead of
    minutes."""

    def __init__(self, folder: Path, nodes: list[Node]):
        self._folder = folder / "prometheus"
        self._folder.mkdir()
        self._address = f"{LOOPBACK}:{free_ports(1)[0]}"
        (self._folder / RULES.name).write_text(WAIT.sub(r"\1 2s", RULES.read_text()))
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
        (self._folder / "prometheus.yml").write_text(json.dumps(configuration, indent=2))

    def __enter__(self) -> "Prometheus":
        command = [
            "prometheus",
            f"--config.file={self._folder / 'prometheus.yml'}",
            f"--storage.tsdb.path={self._folder / 'data'}",
            f"--web.listen-address={self._address}",
        ]
        self._process = children.start(command, self._folder / "stderr.log")
        return self

    def __exit__(self, *_: object) -> None:
        children.stop(self._process)

    def ask(self, path: str, **parameters: str) -> dict:
        """The data of an answer. Raises NodeFailure when it is an error."""
        url = f"http://{self._address}/api/v1/{path}?{urllib.parse.urlencode(parameters)}"
        try:
            with urllib.request.urlopen(url, timeout=HANG_SECONDS) as answer:
                return json.load(answer)["data"]
        except urllib.error.HTTPError as error:
            raise NodeFailure(f"Prometheus refuses {parameters}: {error.read().decode()}") from None

    def unscraped(self, count: int) -> list[str]:
        """Empty if it has the metrics of so many nodes."""
        try:
            found = len(self.ask("query", query=f'up{{job="{JOB}"}} == 1')["result"])
        except (OSError, NodeFailure) as error:
            return [f"{error}; see {self._folder / 'stderr.log'}"]
        return [] if found == count else [f"it scrapes {found} of {count}"]

    def firing(self) -> set[Alert]:
        alerts = [alert for alert in self.ask("alerts")["alerts"] if alert["state"] == "firing"]
        return {(a["labels"]["alertname"], a["labels"].get("peer", a["labels"].get("instance"))) for a in alerts}


def wait_none(problem: str, find: Callable[[], Collection[object]]) -> float:
    """Waits until `find` returns nothing. Returns the seconds that it took."""
    began = time.monotonic()
    while found := find():
        if time.monotonic() - began > HANG_SECONDS:
            raise NodeFailure(f"{problem} after {HANG_SECONDS:.0f} s: {found}")
        time.sleep(0.2)
    return time.monotonic() - began


def main() -> int:
    Arguments(__doc__).parse_args()
    require_debian("prometheus")
    programs = Programs.find()
    folder = fresh_folder("alerts")
    operator = Operator(programs.raftctl, folder / "cluster.pem")
    operator.run("cert", "new", operator.authorities)
    # With TLS, since only then there is a certificate that may expire.
    flags = [*PATIENT_FLAGS, f"--cluster-ca={operator.authorities}", "--http-cert=auto"]
    with Cluster.on_free_ports(programs, folder, flags, authorities=operator.authorities) as cluster:
        cluster.start()
        use(cluster)
        broken = check_files([node.get("/metrics").text for node in cluster.nodes])
        # Alerts on metrics that are not there would be waited for in vain.
        if not broken:
            with Prometheus(folder, cluster.nodes) as prometheus:
                wait_none("Prometheus lacks nodes", lambda: prometheus.unscraped(len(cluster.nodes)))
                lose_nodes(cluster, prometheus)
    return conclude(folder, broken)


def use(cluster: Cluster) -> None:
    """Some writes and reads through each node."""
    for node in cluster.nodes:
        with node.client(node.client_port, timeout=HANG_SECONDS) as client:
            for number in range(50):
                client.put(f"/v1/kv/{node.node_id}/{number}", b"value")
                client.get(f"/v1/kv/{node.node_id}/{number}")


def check_files(documents: list[str]) -> list[str]:
    """What is wrong with the metrics of the nodes, or with the files that name them."""
    broken = []
    commands = [("check", "rules", RULES), ("test", "rules", TESTS), *[("check", "metrics")] * len(documents)]
    for command, document in zip(commands, [None, None, *documents], strict=True):
        done = subprocess.run(["promtool", *command], input=document, capture_output=True, text=True)
        if done.returncode != 0:
            broken.append(f"promtool {command[0]} {command[1]}: {done.stdout}{done.stderr}")
    there = {name for document in documents for name in METRIC.findall(document)}
    named = {path: set(METRIC.findall(path.read_text())) for path in (RULES, TESTS, DASHBOARD)}
    for path, names in named.items():
        broken += [f"{path.relative_to(REPOSITORY)} names {name}, which no node has" for name in sorted(names - there)]
    print(f"{len(set.union(*named.values()))} metrics are named, {len(there)} are there", flush=True)
    return broken


def lose_nodes(cluster: Cluster, prometheus: Prometheus) -> None:
    """Kills the leader, then its successor."""

    def kill(victim: Node, expected: set[Alert]) -> None:
        expected.add(("RaftdNotScraped", victim.node_id))
        # On a busy machine a scrape may time out, and its alert fires until the next one.
        wait_none(f"alerts fire although {victim.node_id} runs", lambda: expected & prometheus.firing())
        victim.kill()
        seconds = wait_none("alerts do not fire", lambda: expected - prometheus.firing())
        names = ", ".join(sorted(name for name, _ in expected))
        print(f"{victim.node_id}, the leader, is killed: after {seconds:.0f} s {names} fire", flush=True)

    leader = cluster.wait_leader()
    kill(leader, {("RaftdMemberSilent", leader.node_id), ("RaftdNextLossStopsWrites", None)})
    wait_none("queries of the dashboard have no result", lambda: unanswered(prometheus))
    print("every query of the dashboard has a result", flush=True)
    kill(cluster.wait_leader(), {("RaftdNoLeader", None)})


def unanswered(prometheus: Prometheus) -> list[str]:
    """The queries of the dashboard that find nothing."""
    targets = [
        (panel["title"], target["expr"].replace("$job", JOB).replace("$__rate_interval", "1m"))
        for panel in json.loads(DASHBOARD.read_text())["panels"]
        for target in panel.get("targets", [])
    ]
    empty = [(title, query) for title, query in targets if not prometheus.ask("query", query=query)["result"]]
    return [f'the panel "{title}" finds nothing with {query}' for title, query in empty]


if __name__ == "__main__":
    run(main)
