"""Programs that trim logs, and know nothing of threads."""

import pytest
from raftd import RaftdError
from raftd.langgraph import RaftdSaver

from . import test_deployments
from .commands import raftctl
from .test_deployments import turn
from .threads import config, ids, on, put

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
