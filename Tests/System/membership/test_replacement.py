"""All three members of a secured cluster are replaced under load. Clients and Prometheus keep their configuration."""

import shutil
import subprocess
import sys
from contextlib import ExitStack, suppress
from pathlib import Path
from urllib.parse import urlencode

import pytest
from testbed import children
from testbed.client import NoAnswer, NotSent
from testbed.fixtures import kill_running
from testbed.javascript import CLIENT, with_tools
from testbed.links import CLIENT_PORT, Network
from testbed.members import join
from testbed.namespaces import obstacle
from testbed.node import Node
from testbed.operator import Operator
from testbed.ports import LOOPBACK
from testbed.programs import REPOSITORY, Programs
from testbed.support.callers import Caller
from testbed.support.waiting import eventually, wait_voters
from testbed.timings import HANG_SECONDS

pytestmark = [pytest.mark.extended, pytest.mark.root, pytest.mark.debian("iproute2", "nodejs", "prometheus")]
NAME = "raftd.example"
FLAGS = ["--http-cert=auto", f"--allowed-hosts={NAME}", "--election-timeout-min=1000", "--election-timeout-max=1500"]
SHIPPED = REPOSITORY / "deploy" / "prometheus"
ROUNDS = 30
"""That each application completes after each change."""


class Application:
    """A program that uses a client without a pause, and exits at its first error."""

    def __init__(self, command: list[str | Path], log: Path, environment: dict[str, str], cleanup: ExitStack):
        self._log = log
        self._process = cleanup.enter_context(children.start(command, log, stdin=subprocess.PIPE, env=environment))
        cleanup.callback(children.kill, self._process)

    def wait_for_progress(self) -> None:
        target = self._rounds() + ROUNDS
        eventually(f"progress in {self._log.name}", lambda: self._rounds() >= target)

    def finish(self) -> None:
        self._process.communicate(timeout=HANG_SECONDS)
        assert self._process.returncode == 0, self._log.read_text()[-3000:]

    def _rounds(self) -> int:
        assert self._process.poll() is None, self._log.read_text()[-3000:]
        return self._log.read_text().count("round ")


class Prometheus:
    """With the shipped configuration at shorter intervals. Its own /etc/hosts stands in for DNS."""

    PORT = 9090

    def __init__(self, folder: Path, members: list[Node], cleanup: ExitStack):
        self._hosts = folder / "hosts"
        self.name(members)
        text = (SHIPPED / "prometheus.yml").read_text()
        for old, new in [(f"{NAME}:8001", f"{NAME}:{CLIENT_PORT}"), ("_interval: 15s", "_interval: 2s")]:
            assert old in text
            text = text.replace(old, new)
        (folder / "prometheus.yml").write_text(text.replace("refresh_interval: 30s", "refresh_interval: 2s"))
        shutil.copy(SHIPPED / "raftd.rules.yml", folder)
        launcher = ["unshare", "--mount", "sh", "-c", 'mount --bind hosts /etc/hosts && exec "$@"', "sh"]
        command = ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series"]
        command.append(f"--web.listen-address={LOOPBACK}:{self.PORT}")
        cleanup.callback(children.stop, children.start(command, folder / "prometheus.log", launcher, cwd=folder))

    def name(self, members: list[Node]) -> None:
        self._hosts.write_text("".join(f"{node.site.host} {NAME}\n" for node in members))

    def wait_for(self, up: list[Node], down: tuple[Node, ...] = ()) -> None:
        """Until it scrapes exactly these."""
        expected = {node.node_id: "1" for node in up} | {node.node_id: "0" for node in down}
        eventually(f"Prometheus to have {expected}", lambda: self._up() == expected)

    def _up(self) -> dict[str, str] | None:
        with suppress(NotSent, NoAnswer):
            answer = Caller(self.PORT).ask("GET", f"/api/v1/query?{urlencode({'query': 'up'})}")
            if answer.status == 200:
                return {each["metric"]["instance"]: each["value"][1] for each in answer.json()["data"]["result"]}
        return None


def start_applications(folder: Path, nodes: list[Node], tools: dict[str, str], cleanup: ExitStack) -> list[Application]:
    arguments: list[str | Path] = [folder / "ca.pem", folder / "application.token", *(node.url for node in nodes)]
    programs: dict[str, list[str | Path]] = {
        "python": [sys.executable, Path(__file__).with_name("application.py")],
        "javascript": ["node", CLIENT / "tests" / "application.js"],
    }
    return [Application(words + arguments, folder / f"{name}.log", tools, cleanup) for name, words in programs.items()]


def test_clients_and_prometheus_follow(programs: Programs, tmp_path: Path, cleanup: ExitStack) -> None:
    if reason := obstacle():
        pytest.skip(reason)
    tools = with_tools()
    network = cleanup.enter_context(Network(6))
    cluster = network.cluster(programs, tmp_path, FLAGS, has_tls=True, founders=3, authorities=tmp_path / "ca.pem")
    cleanup.callback(kill_running, *cluster.nodes)
    founders, successors = cluster.nodes[:3], cluster.nodes[3:]
    cluster.start(founders, timeout=HANG_SECONDS)

    def raftctl(node: Node, *words: str) -> str:
        operator = Operator(programs.raftctl, tmp_path / "ca.pem", node.operator_token)
        return operator.run(*words, f"--endpoints={node.cluster_address}")

    rules = {"application": ["--write=kv/*", "--write=leases/*"], "prometheus": ["--read=metrics"]}
    for name, rule in rules.items():
        (tmp_path / f"{name}.token").write_text(raftctl(founders[0], "token", "create", name, *rule))
    applications = start_applications(tmp_path, founders, tools, cleanup)
    prometheus = Prometheus(tmp_path, founders, cleanup)

    def wait_followed() -> None:
        prometheus.name(cluster.running)
        prometheus.wait_for(cluster.running)
        for application in applications:
            application.wait_for_progress()

    wait_followed()
    for old, new in zip(founders, successors, strict=True):
        join(cluster, new, old, timeout=HANG_SECONDS)
        wait_voters(cluster, 4)
        wait_followed()
        raftctl(new, "leave", old.node_id)
        old.stop()
        # A machine that is switched off does not even refuse connections.
        network.isolate(*(node.site for node in founders if not node.is_running))
        wait_followed()

    victim = cluster.wait_leader()
    victim.kill()
    prometheus.wait_for(cluster.running, down=(victim,))
    for application in applications:
        application.wait_for_progress()
        application.finish()
