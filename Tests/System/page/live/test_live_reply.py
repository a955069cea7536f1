"""Chromium's EventSource, the durable-streams client and our clients follow one reply through every failure."""

import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from pathlib import Path
from signal import SIGCONT, SIGSTOP

import pytest
from testbed import children
from testbed.cluster import Cluster
from testbed.packages import require
from testbed.programs import Programs

from .application import Application

HERE = Path(__file__).parent
PATIENCE = ["--election-timeout-min=1500", "--election-timeout-max=2000"]
HANG_SECONDS = 120
SUFFIX = ' é😀\u2028"\r\n\ndata: '
"""Follows the number of each token."""
OTHER_APPENDS = 200_000
JSON = {"Content-Type": "application/json"}

pytestmark = pytest.mark.debian("nodejs")


class Actor:
    """A process of actor.py or actor.js."""

    def __init__(self, command: list, output: Path, token: str):
        self.output = output
        variables = {"TOKEN": token, "SUFFIX": SUFFIX}
        self.process = children.start(command, output, stdin=subprocess.PIPE, stderr=None, env=os.environ | variables)

    def reported(self, field: str) -> list[str]:
        lines = map(json.loads, self.output.read_bytes().split(b"\n")[:-1])
        return [line[field] for line in lines if field in line]


class Stage:
    """A cluster with authentication, the application in front of it, and the actors."""

    def __init__(self, folder: Path, cleanup: ExitStack):
        self.folder = folder
        self.cleanup = cleanup
        python = require("dev")
        self.commands = {"python": [python, "-B", HERE / "actor.py"], "javascript": ["node", HERE / "actor.js"]}
        self.actors: list[Actor] = []
        self.cluster = cleanup.enter_context(Cluster.on_free_ports(Programs.find(), folder, PATIENCE))
        self.cluster.poll_seconds = 0.1
        self.cluster.start()
        leader = self.cluster.wait_leader()
        create = [self.cluster.programs.raftctl, "token", "create", "app", "--admin", "--endpoints", leader.url]
        self.token = subprocess.check_output([*create, "--token-file", leader.operator_token], text=True).strip()
        followers_first = sorted(self.cluster.nodes, key=lambda node: node is leader)
        self.application = cleanup.enter_context(closing(Application(followers_first, self.token)))

    def start(self, language: str, role: str) -> Actor:
        urls = [self.application.url] if role == "poll" else [node.url for node in self.application.nodes]
        actor = Actor([*self.commands[language], role, *urls], self.folder / f"{language}-{role}.jsonl", self.token)
        self.cleanup.callback(children.kill, actor.process)
        self.actors.append(actor)
        return actor

    def wait_for(self, what: str, condition) -> None:
        def holds():
            assert not [actor.output.stem for actor in self.actors if (actor.process.poll() or 0) > 0]
            return condition()

        self.cluster.wait_for(what, holds, HANG_SECONDS)

    def append_elsewhere(self, batch: int) -> None:
        """To logs whose names begin with that of the reply."""
        leader = self.cluster.wait_leader()
        body = json.dumps({"append": [{"data": "of another user"}] * batch}).encode()
        logs = 20 if batch == 1 else 2

        def append(number):
            with leader.client(leader.client_port, HANG_SECONDS) as client:
                for _ in range(OTHER_APPENDS // batch // logs):
                    answer = client.request("POST", f"/v1/sessions/reply{number}", body, JSON)
                    assert answer.status in (200, 503, 504), answer

        with ThreadPoolExecutor(logs) as pool:
            list(pool.map(append, range(logs)))
        assert leader.get("/v1/watch?session=reply&from_revision=1").status == 410


@pytest.fixture
def stage(tmp_path):
    with ExitStack() as cleanup:
        yield Stage(tmp_path, cleanup)


@pytest.mark.ci
@pytest.mark.parametrize(
    "first, second, batch",
    [("python", "javascript", 1000), pytest.param("javascript", "python", 1, marks=pytest.mark.nightly(job="faults"))],
)
def test_every_reader_gets_every_token_once(stage, browser, first, second, batch):
    cluster, application = stage.cluster, stage.application
    writer = stage.start(first, "write")
    stage.wait_for("the first tokens", lambda: writer.reported("token"))
    ours = [stage.start(language, "follow") for language in (first, second)]
    readers = [*ours, stage.start("python", "poll")]
    page = stage.cleanup.enter_context(closing(browser.new_page()))
    page.goto(application.url)

    def received():
        return [page.evaluate("reply.tokens"), *(reader.reported("token") for reader in readers)]

    def wait_received(count):
        stage.wait_for(f"all readers to have {count} tokens", lambda: min(map(len, received())) >= count)

    def wait_progress():
        wait_received(max(map(len, [*received(), writer.reported("token")])) + 30)

    def check_end(*outcomes):
        stage.wait_for("the EventSource to stop", lambda: page.evaluate("source.readyState === source.CLOSED"))
        stage.wait_for("our clients", lambda: all(len(each.reported("outcome")) >= len(outcomes) for each in ours))
        assert page.evaluate("outcomes") == [outcomes[-1]]
        assert [each.reported("outcome") for each in ours] == [list(outcomes)] * 2
        count = cluster.wait_leader().get("/v1/sessions/reply").json()["next_index"]
        wait_received(count)
        tokens = [f"{number}{SUFFIX}" for number in range(count)]
        assert received() == [tokens] * 4
        return tokens

    # Each node dies once, the leader first. So every reader loses the node that serves it.
    wait_progress()
    leader = cluster.wait_leader()
    for node in sorted(application.nodes, key=lambda node: node is not leader):
        node.kill()
        wait_progress()
        cluster.start([node])
    assert 200 in application.resumed
    page.reload()
    wait_progress()

    # The readers resume at positions that the history of changes no longer covers.
    page.goto(f"{application.url}/elsewhere")
    for reader in readers:
        reader.process.send_signal(SIGSTOP)
    stage.append_elsewhere(batch)
    for node in cluster.nodes:
        cluster.restart(node)
    for reader in readers:
        reader.process.send_signal(SIGCONT)
    page.goto(application.url)
    wait_progress()

    children.kill(writer.process)
    unfinished = check_end("writer_lost")
    assert len(unfinished) >= len(writer.reported("token"))
    successor = stage.start(second, "write")
    stage.wait_for("the successor's tokens", lambda: successor.reported("token"))
    page.reload()
    wait_progress()
    successor.process.stdin.close()
    assert successor.process.wait(HANG_SECONDS) == 0
    assert check_end("writer_lost", "complete") == unfinished + successor.reported("token")
    assert application.resumed[-1] == 204
