"""Programs that trim logs or delete keys, and know nothing of threads."""

import pytest
from raftd import Client, RaftdError
from raftd.langgraph import RaftdSaver

from . import test_deployments
from .commands import raftctl
from .releases import on_keys
from .test_deployments import turn
from .threads import config, ids, on, put

WARNING = "misses the LangGraph threads"
client = test_deployments.client


def undo(programs, node, revision, *options):
    endpoints = f"--endpoints={node.cluster_address}"
    assert str(revision) in raftctl(programs, "changes", "--prefix=langgraph/thread", endpoints).split()
    raftctl(programs, "undo", revision, endpoints, *options)


@pytest.mark.parametrize("trims_all", [False, True])
def test_a_trimmed_thread_fails_until_the_trim_is_undone(trims_all, client, node, programs, random):
    saver = RaftdSaver(client)
    for line in "abc":
        turn(saver, line)
    history = list(saver.list(on()))
    log = client.session("langgraph/thread")
    end = log.info().next_index
    log.trim(end if trims_all else random.randrange(1, end))
    revision = log.info().revision
    for each in (saver, RaftdSaver(client)):
        for call in (
            lambda saver: put(saver, config(), "lost"),
            lambda saver: turn(saver, "lost"),
            lambda saver: list(saver.list(on())),
            lambda saver: saver.prune(["thread"]),
            lambda saver: saver.copy_thread("thread", "copy"),
        ):
            with pytest.raises(RaftdError, match="was trimmed.*raftctl undo"):
                call(each)
    undo(programs, node, revision)
    assert (list(saver.list(on())), turn(saver, "d")) == (history, [*"abcd"])


def test_the_history_of_a_thread_that_has_continued_is_restored_as_a_copy(client, node, programs, tiny_segments):
    saver = RaftdSaver(client)
    for id in "123":
        put(saver, config(), id, id * 2000)
    (log := client.session("langgraph/thread")).trim(1)
    revision = log.info().revision
    put(saver, config(), "4")
    with pytest.raises(RaftdError, match="raftctl undo"):
        list(saver.list(on()))
    undo(programs, node, revision, "--prefix=langgraph/", "--to-prefix=langgraph/recovered-")
    assert ids(saver.list(on("recovered-thread"))) == [*"321"]


@pytest.mark.parametrize(
    ("prefix", "warns"),
    [
        ("langgraph/", True),
        ("lang", True),
        ("langgraph/checkpoints/", True),
        ("langgraph/checkpoints/th", True),
        ("langgraph/checkpoints/thread/", True),
        ("langgraph/checkpoints/th/", False),
    ],
)
def test_a_delete_of_keys_warns_of_the_threads_that_remain(prefix, warns, client, old_client, caplog):
    for saver in (on_keys(old_client), RaftdSaver(client)):
        put(saver, config(), "1")
        client.delete_prefix(prefix)
        assert caplog.text.count(WARNING) == (warns and isinstance(saver, RaftdSaver))
        saver.delete_thread("thread")
    put(saver, config(), "1")
    client.delete_sessions("langgraph/")
    client.delete_prefix(prefix)
    assert caplog.text.count(WARNING) == warns


def test_a_delete_of_other_keys_takes_one_request(client, monkeypatch):
    calls = []
    send = client._transport.call
    monkeypatch.setattr(client._transport, "call", lambda *call: calls.append(call) or send(*call))
    for prefix in ("other/", "langgraph2/", "langgraph/store/"):
        client.delete_prefix(prefix)
    assert len(calls) == 3


def test_a_token_for_keys_alone_deletes_and_is_warned(closed, caplog):
    def connect(name, rules):
        token = closed.token("create", name, f"--write={rules}")
        return Client(*closed.urls, token=token, authority=closed.authority, timeout=50)

    with connect("worker", "kv/*,sessions/*") as worker, connect("job", "kv/langgraph/*") as job:
        assert job.delete_prefix("langgraph/") == 0 and WARNING not in caplog.text
        put(RaftdSaver(worker), config(), "1")
        with connect("narrow", "kv/langgraph/checkpoints/*") as narrow:
            assert narrow.delete_prefix("langgraph/checkpoints/") == 1
        assert job.delete_prefix("langgraph/") and WARNING in caplog.text
