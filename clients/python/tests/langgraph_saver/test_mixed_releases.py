"""Workers of the last release and of this one share a thread."""

import pytest
from raftd import Client
from raftd.langgraph import RaftdSaver

from .releases import LAST_RELEASE, released
from .test_deployments import erase
from .threads import ENCRYPTED, config, latest, on, put

STEPS = 150


def changed(messages, random):
    """With one message added, edited or removed."""
    new = random.randbytes(random.choice([20, 150, 400])).hex()
    index = random.randrange(len(messages) or 1)
    added = [*messages, new]
    edited = [*messages[:index], "".join(messages[index : index + 1])[:300] + new, *messages[index + 1 :]]
    removed = messages[:index] + messages[index + 1 :]
    return random.choices([added, edited, removed], [3, 1, 1])[0]


@pytest.mark.extended
@pytest.mark.parametrize("serde", [None, ENCRYPTED], ids=["plain", "encrypted"])
def test_each_release_reads_and_continues_what_the_other_wrote(serde, node, random, monkeypatch):
    package = released(LAST_RELEASE)
    for name in ("raftd", package.__name__):
        monkeypatch.setattr(f"{name}.langgraph._log.segments.SMALLEST_SEGMENT", 4000)
    with Client(node.url, timeout=50) as client, package.Client(node.url, timeout=50) as old:
        erase(client)
        starts = [
            lambda: RaftdSaver(client, serde=serde, exclusive=False),
            lambda: package.langgraph.RaftdSaver(old, serde=serde, exclusive=False),
        ] * 2
        workers = [start() for start in starts]
        stored = {}
        """The messages of each checkpoint, oldest first. A checkpoint's id is also that of its run."""
        later_segments = 0

        def assert_history():
            for start in starts[:2]:
                listed = [(it.checkpoint["id"], it.checkpoint["channel_values"]["value"]) for it in start().list(on())]
                assert listed[::-1] == [*stored.items()]

        for step in range(STEPS):
            index = random.randrange(len(workers))
            if random.random() < 0.2:
                workers[index] = starts[index]()
            worker = workers[index]
            is_fork = stored and random.random() < 0.1
            parent = random.choice([*stored]) if is_fork else next(reversed(stored), None)
            id = f"{step:03}"
            stored[id] = messages = changed(stored.get(parent, []), random)
            if parent:
                worker.put_writes(config(checkpoint=parent), [("value", messages[-1:])], id)
            put(worker, config(checkpoint=parent), id, messages, run=id)
            assert [latest(each, config()) for each in (starts[0](), starts[1](), worker)] == [messages] * 3
            if step % 25 == 24:
                assert_history()
                entries = client.session("langgraph/thread").entries()
                later_segments += sum(each.data["kind"] == "directory" for each in entries) - 1
                if step % 75 == 49:
                    worker.prune(["thread"])
                    stored = {id: messages}
                else:
                    worker.delete_for_runs([deleted := random.choice([*stored])])
                    del stored[deleted]
                assert_history()
        assert later_segments
