"""Only the clients' own attachments are hidden, and deleted with their conversation."""

from collections.abc import Callable
from uuid import uuid4

import pytest
from raftd import Client, SessionChanged
from servers import Request, Response, forward, serving
from testbed.cluster import Cluster
from testbed.node import Node

OWN = ["news", "paused", "paused/1", "paused-ads", "replies", "replies/1", "replies-old", "news/@raftd/paused"]


@pytest.mark.parametrize("page_logs", [2, 1000])
def test_a_programs_own_logs_are_listed_and_kept(node: Node, monkeypatch: pytest.MonkeyPatch, page_logs: int) -> None:
    monkeypatch.setattr("raftd._logs.sessions.PAGE_LOGS", page_logs)
    with Client(node.url) as client:
        chat = client.session(str(uuid4()))
        own = [f"{chat.name}/@raftd/{suffix}" for suffix in OWN]
        chat.reply("r1").start(append=["Hi"])
        kept_reply = client.session(own[0]).reply("r1")
        kept_reply.start()
        for name in own:
            client.session(name).write(append=["a", "b"], set={"title": "Own"}, ttl=600)
        assert list(client.sessions(chat.name)) == [chat.name, *sorted(own)]
        for state in (False, True):
            infos = list(client.session_details(chat.name, order="changed", state=state))
            assert sorted(info.name for info in infos) == [chat.name, *sorted(own)]
            assert {info.state is not None for info in infos} == {state}
        chat.delete()
        assert list(client.sessions(f"{chat.name}/@raftd/")) == sorted([*own, kept_reply.name])


def test_each_stored_kind_is_recognized(node: Node) -> None:
    with Client(node.url) as client:
        client.session("chat").write(append=["Hi"])
        client.session("chat/@raftd/paused").write(append=[{"after": [], "calls": [], "is_encrypted": False}, "{}"])
        client.session("chat/@raftd/replies").write(set={"reply": "a/b", "decisions": {}}, ttl=600)
        client.session("chat/@raftd/replies/a/b").write(set={"timeout": 60.0, "keep_partial": False}, ttl=600)
        assert list(client.sessions("chat")) == ["chat"]
        client.session("chat").delete()
        assert client.delete_sessions("chat") == 0


@pytest.mark.parametrize("flags", [[], ["--max-format=10"]], ids=["newest", "held"])
def test_one_delete_takes_the_replies_along(new_cluster: Callable[..., Cluster], flags: list[str]) -> None:
    def relay(request: Request) -> Response:
        methods.append(request.method)
        return forward(request, cluster.nodes[0].url)

    methods: list[str] = []
    (cluster := new_cluster(*flags, count=1)).start()
    with serving(relay) as url, Client(url) as client:
        chat = client.session("chat")
        for is_conditional in (False, True):
            chat.reply("r1").start(append=["Hi"])
            revision = chat.read(empty_if_absent=True).revision
            with pytest.raises(SessionChanged):
                chat.delete(if_revision=revision + 1)
            assert list(client.sessions("chat/@raftd/")) == ["chat/@raftd/replies/r1"]
            methods.clear()
            assert chat.delete(if_revision=revision if is_conditional else None)
            assert methods == ["DELETE"]
            assert client.delete_sessions("chat") == 0
