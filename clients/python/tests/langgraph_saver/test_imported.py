"""Threads that arrive by `put` from another saver, or as a log without its keys."""

from secrets import token_hex

import pytest
from raftd import Client
from raftd.langgraph import RaftdSaver
from servers import Response, forward, serving

from .commands import raftctl
from .memory import MemoryClient
from .releases import on_keys
from .threads import chain, config, ids, latest, on, put


def test_a_repeated_put_hides_no_newer_checkpoint():
    client = MemoryClient()
    saver = RaftdSaver(client)
    for line in "ab":
        chain(saver, line * 600).invoke({"log": []}, on())
    history = list(saver.list(on()))
    copies = [(each.parent_config or config(), each.checkpoint, each.metadata, {}) for each in history[:2:-1]]
    for each in copies:
        saver.put(*each)
    assert list(saver.list(on())) == history
    RaftdSaver(client).delete_thread("thread")
    saver.put(*copies[0])
    assert ids(saver.list(on())) == ids(history[-1:])


def test_a_changed_checkpoint_hides_no_newer_one_in_a_log():
    saver = RaftdSaver(MemoryClient())
    put(saver, first := put(saver, config(), "1", "a" * 600), "2", "b" * 600)
    put(saver, config(), "1", "redacted")
    assert (latest(saver, first), latest(saver, config())) == ("redacted", "b" * 600)


@pytest.mark.parametrize("first_call", ["invoke", "list", "list all", "copy", "delete"])
def test_an_imported_log_is_found_before_a_migration(first_call, node, closed, programs, tmp_path):
    thread = token_hex(4)
    with Client(node.url, timeout=50) as first:
        chain(RaftdSaver(first), "a").invoke({"log": []}, on(thread))
    export = ["--prefix", f"langgraph/{thread}", f"--endpoints={node.cluster_address}"]
    raftctl(programs, "export", file := tmp_path / "thread.jsonl", *export)
    (token := tmp_path / "token").write_text(closed.token("create", thread, "--admin"))
    raftctl(programs, "import", file, f"--endpoints={closed.urls[0]}", "--ca", closed.authority, "--token-file", token)
    with Client(*closed.urls, token=token.read_text().strip(), authority=closed.authority, timeout=50) as client:
        client.delete_prefix("langgraph/")
        saver = RaftdSaver(client)
        if first_call == "copy":
            saver.copy_thread(thread, thread := f"{thread}-copy")
        elif first_call == "delete":
            saver.delete_thread(thread)
        elif first_call != "invoke":
            assert len(list(saver.list(on(thread) if first_call == "list" else None))) == 3
        expected = ["b"] if first_call == "delete" else ["a", "b"]
        assert chain(saver, "b").invoke({"log": []}, on(thread))["log"] == expected
        client.delete_sessions("langgraph/")


@pytest.mark.parametrize("status", [403, 404])
def test_a_proxy_that_offers_only_keys_serves_the_threads_on_keys(status, node, old_client):
    def respond(request):
        return Response(status) if request.path.startswith("/v1/sessions") else forward(request, node.url)

    with serving(respond) as url, Client(url, timeout=50) as client:
        client.delete_prefix("langgraph/")
        chain(on_keys(old_client), "a").invoke({"log": []}, on())
        saver = RaftdSaver(client)
        assert chain(saver, "a").get_state(on()).values["log"] == ["a"] and len(list(saver.list(None))) == 3
