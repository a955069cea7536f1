"""The programs on the cluster: two workers of examples/chat, LangGraph workers and probes, each with its own token."""

import os
import socket
import sys
import time
from contextlib import ExitStack
from pathlib import Path

from raftd import Client
from raftd.langgraph import RaftdSaver
from testbed import children
from testbed.machines.machine import Machine
from testbed.node import NodeFailure
from testbed.ports import LOOPBACK
from testbed.programs import REPOSITORY

from .outages import CLIENT_TIMEOUT_SECONDS
from .users import ChatUser, GraphUser, Probe, User

# The rules that the tutorial and LANGGRAPH.md name.
TOKENS = {
    "chat": "--write 'sessions/chats/*' --write 'leases/chats/*' "
    "--write 'kv/queues/chat/*' --write 'leases/queues/chat/*'",
    "graphs": "--write 'kv/langgraph/*' --write 'sessions/langgraph/*'",
    "probes": "--write 'sessions/probes/*'",
    "judge": "--read '*'",
}
UNLUCKY = "bob"
"""His chats are deleted by mistake."""
START_SECONDS = LEAVE_SECONDS = 120.0


class Application:
    """Runs within a `with`. `python` has the requirements of examples/chat."""

    def __init__(self, machines: list[Machine], folder: Path, seed: int):
        self.erased = f"erin{seed:08x}"
        """The user who asks for erasure. The name is in all her messages, and in the names of her conversations."""
        self.users: list[User] = []
        self._machines, self._folder, self._seed = machines, folder, seed
        self._urls = [machine.url for machine in machines]
        self._authority = machines[0].settings / "ca.pem"
        self._workers: list[children.Child] = []

    def __enter__(self) -> "Application":
        create = self._machines[0].run
        self._tokens = {name: create(f"raftctl token create {name} {rules}").strip() for name, rules in TOKENS.items()}
        with ExitStack() as stack:
            self._stack = stack
            ports = [self._start_chat_worker(number) for number in (1, 2)]
            self.probe = Probe("any", self._seed, self.client("probes"))
            self.users += [
                self.probe,
                *(Probe(each.name, self._seed, self.client("probes", each.url)) for each in self._machines),
                *(ChatUser(name, self._seed, ports) for name in ("ada", UNLUCKY, self.erased)),
                *(GraphUser(name, self._seed, self.client("graphs")) for name in ("ada", "cy", self.erased)),
            ]
            for user in self.users:
                user.start()
            stack.callback(_stop, self.users)
            for user in self.users:
                if not user.has_written.wait(START_SECONDS):
                    raise NodeFailure(f"the user of {user.prefix} cannot write: {user.errors[-1:]}")
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_: object) -> None:
        self._stack.close()

    def client(self, token: str, *urls: str, timeout: float = CLIENT_TIMEOUT_SECONDS) -> Client:
        """Of all nodes, unless `urls` names some. It is closed with the application."""
        client = Client(*(urls or self._urls), token=self._tokens[token], authority=self._authority, timeout=timeout)
        return self._stack.enter_context(client)

    def dismiss(self, name: str | None = None) -> None:
        """Stops that user or all, and waits until their questions are answered. Raises NodeFailure."""
        users = [user for user in self.users if name in (None, user.name)]
        _stop(users)
        if failed := [user.prefix for user in users if not user.has_finished]:
            raise NodeFailure(f"the users of {', '.join(failed)} have failed, or hang")
        client, deadline = self.client("chat"), time.monotonic() + LEAVE_SECONDS
        while jobs := [job.key for job in client.list(f"queues/chat/jobs/chats/{name or ''}")]:
            if time.monotonic() > deadline:
                raise NodeFailure(f"the chat's workers do not finish {', '.join(jobs)}")
            time.sleep(0.5)
        if any(worker.poll() is not None for worker in self._workers):
            raise NodeFailure("a worker of the chat has exited")

    def delete_user(self, name: str) -> None:
        """The application's part of an erasure."""
        self.client("chat").delete_sessions(f"chats/{name}/")
        client = self.client("graphs")
        for log in list(client.sessions(f"langgraph/{name}-")):
            RaftdSaver(client).delete_thread(log.removeprefix("langgraph/"))

    def _start_chat_worker(self, number: int) -> int:
        """Returns its port."""
        variables = {
            "PATH": os.environ["PATH"],
            "PYTHONPATH": str(REPOSITORY / "examples/chat"),
            "CHAT_NODES": ",".join(self._urls),
            "CHAT_TOKEN": self._tokens["chat"],
            "CHAT_CA": str(self._authority),
        }
        with socket.create_server((LOOPBACK, 0)) as listener:
            uvicorn = [sys.executable, "-B", "-m", "uvicorn", "--log-level=warning", f"--fd={listener.fileno()}"]
            command, log = [*uvicorn, f"{__package__}.chat_worker:app"], self._folder / f"chat{number}.log"
            self._workers.append(children.start(command, log, env=variables, pass_fds=[listener.fileno()]))
            self._stack.callback(children.kill, self._workers[-1])
            return int(listener.getsockname()[1])


def _stop(users: list[User]) -> None:
    deadline = time.monotonic() + LEAVE_SECONDS
    for user in users:
        user.leave()
    for user in users:
        user.join(max(0.0, deadline - time.monotonic()))
