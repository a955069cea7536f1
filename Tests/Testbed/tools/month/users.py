"""The users of the cluster. Each is a thread that records what was acknowledged to it."""

import http.client
import json
import time
from abc import ABC, abstractmethod
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import closing
from itertools import count
from random import Random
from threading import Event, Thread
from typing import Any
from uuid import UUID

from langgraph.graph import START, MessagesState, StateGraph
from raftd import Client, RaftdError
from raftd.langgraph import RaftdSaver
from testbed.ports import LOOPBACK

RECOVERED = "recovered/"
"""The prefix under which `raftctl undo` restores a conversation that was written again."""
HTTP_SECONDS = 60


class User(Thread, ABC):
    """Runs until `leave`. Its messages are unique, and its conversations are the session logs under `prefix`."""

    pause_seconds: float
    """The mean time between two steps."""

    def __init__(self, name: str, prefix: str, seed: int):
        super().__init__(name=name, daemon=True)
        self.prefix = prefix
        self.acknowledged: dict[str, dict[str, None]] = defaultdict(dict)
        """The ordered set of messages of each conversation."""
        self.write_times: list[float] = []
        """Of each acknowledgement, by the monotonic clock."""
        self.errors: list[str] = []
        self.has_written = Event()
        self.has_finished = False
        """False if the thread has died, or hangs."""
        self._random = Random(f"{seed}/{prefix}")
        self._serials = count()
        self._is_leaving = Event()

    def run(self) -> None:
        while not self._is_leaving.wait(self._random.uniform(0.5, 1.5) * self.pause_seconds):
            try:
                self.step()
            except (RaftdError, OSError, http.client.HTTPException) as error:
                self.errors.append(f"{type(error).__name__}: {error}")
        self.has_finished = True

    def leave(self) -> None:
        self._is_leaving.set()

    @abstractmethod
    def step(self) -> None: ...

    @abstractmethod
    def stored(self, client: Client, conversation: str) -> list[str]:
        """Its messages as the cluster has them now."""

    def _message(self, size: int = 0) -> str:
        return f"{self.name} {next(self._serials)} {self._random.randbytes(size // 2).hex()}".strip()

    def _written(self, conversation: str, message: str) -> None:
        self.acknowledged[conversation][message] = None
        self.write_times.append(time.monotonic())
        self.has_written.set()

    def _choose(self, new: str) -> str:
        """Mostly the latest conversation; sometimes a new one, or an old one, which may be archived."""
        known, chance = list(self.acknowledged), self._random.random()
        return new if not known or chance < 0.15 else self._random.choice(known) if chance < 0.3 else known[-1]


class Probe(User):
    """Appends often, to measure for how long writes stop."""

    pause_seconds = 0.2

    def __init__(self, name: str, seed: int, client: Client):
        super().__init__(name, f"probes/{name}", seed)
        self._client = client

    def step(self) -> None:
        message = self._message()
        self._client.session(self.prefix).append_message(message)
        self._written(self.prefix, message)

    def stored(self, client: Client, conversation: str) -> list[str]:
        return [entry.data for entry in client.session(conversation).entries()]


class ChatUser(User):
    """Does what the page of examples/chat does: asks, follows the reply's events, and reloads the chat."""

    pause_seconds = 3.0

    def __init__(self, name: str, seed: int, ports: list[int]):
        super().__init__(name, f"chats/{name}/", seed)
        self._ports = ports

    def step(self) -> None:
        chat = self._choose(f"{self.prefix}{UUID(int=self._random.getrandbits(128))}")
        path = f"/chats/{chat.removeprefix(self.prefix)}"
        page = self._reload(chat, path)
        if not page.get("reply"):
            question = self._message()
            self._request("POST", path, {"text": question, "revision": page["revision"]})
            self._written(chat, question)
            page = self._reload(chat, path)
        if page.get("reply"):
            self._request("GET", f"{path}/replies/{page['reply']}")
            self._reload(chat, path)

    def stored(self, client: Client, conversation: str) -> list[str]:
        logs = [client.session(name).read(empty_if_absent=True) for name in (RECOVERED + conversation, conversation)]
        return [message for log in logs for message in _unique(entry.data for entry in log.entries)]

    def _reload(self, chat: str, path: str) -> Any:
        page = json.loads(self._request("GET", path))
        for message in _unique(page["messages"]):
            self.acknowledged[chat][message] = None
        return page

    def _request(self, method: str, path: str, body: object = None) -> bytes:
        with closing(http.client.HTTPConnection(LOOPBACK, self._random.choice(self._ports), HTTP_SECONDS)) as worker:
            text = None if body is None else json.dumps(body)
            worker.request(method, f"{path}?user={self.name}", text, {"Content-Type": "application/json"})
            response = worker.getresponse()
            if response.status != 200:
                raise http.client.HTTPException(f"{response.status} {response.read().decode()}")
            return response.read()


class GraphUser(User):
    """A LangGraph worker with one user's threads. Most messages have 2 KB, and one in fifty has 300 KB."""

    pause_seconds = 1.5

    def __init__(self, name: str, seed: int, client: Client):
        super().__init__(name, f"langgraph/{name}-", seed)
        self._graph = _graph(client)

    def step(self) -> None:
        thread = self._choose(f"{self.prefix}{next(self._serials)}")
        question = self._message(300_000 if self._random.random() < 0.02 else 2_000)
        self._graph.invoke({"messages": [("user", question)]}, _config(thread))
        self._written(thread, question)
        self._written(thread, _answer(question))

    def stored(self, client: Client, conversation: str) -> list[str]:
        return [each.content for each in _graph(client).get_state(_config(conversation)).values.get("messages", [])]


def _unique(messages: Iterable[dict[str, Any]]) -> Iterator[str]:
    """The scripted model repeats itself, so a reply is identified by its question too."""
    question = ""
    for message in messages:
        if message["role"] == "user":
            yield (question := message["content"])
        else:
            yield f"{question}: {message['content']}"


def _answer(question: str) -> str:
    return f"answer to {question[:60]}"


def _graph(client: Client) -> Any:
    def respond(state: MessagesState) -> dict[str, Any]:
        return {"messages": [("assistant", _answer(str(state["messages"][-1].content)))]}

    builder = StateGraph(MessagesState).add_node(respond).add_edge(START, "respond")
    return builder.compile(checkpointer=RaftdSaver(client))


def _config(thread: str) -> dict[str, Any]:
    return {"configurable": {"thread_id": thread.removeprefix("langgraph/")}}
