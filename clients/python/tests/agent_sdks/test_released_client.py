"""The client of release 0.4, taken from this repository's history, reads logs that contain messages."""

import os
import subprocess
import sys

from guide import REPOSITORY
from raftd import Client, Message
from transcripts import hard_values

RELEASE = "aaf82e7"
PROGRAM = """
import itertools, sys, raftd
assert not hasattr(raftd, "Message")
with raftd.Client(sys.argv[1], timeout=50) as client:
    session = client.session("released")
    *messages, step = session.entries()
    assert {(entry.code, entry.output_heap, entry.input_heap) for entry in messages} == {("", "", None)}
    assert step.code == "x = 1" and session.latest() == step and list(client.sessions("released")) == ["released"]
    assert session.fork("fork", through=0).latest() == messages[0]
    assert session.append("x = 2", "next", expected_head="heap") == session.info().next_index - 1
    events = itertools.islice(client.feed(sessions="released", from_revision=int(sys.argv[2])), len(messages) + 1)
    assert [event.entry for event in events] == [*messages, step]
    assert session.delete()
    print(len(messages))
"""


def test_it_reads_messages(node, tmp_path):
    archive = ["git", "archive", f"{RELEASE}:clients/python/src"]
    files = subprocess.run(archive, cwd=REPOSITORY, check=True, stdout=subprocess.PIPE).stdout
    subprocess.run(["tar", "x"], input=files, cwd=tmp_path, check=True)
    values = hard_values()
    with Client(node.url, timeout=50) as client:
        session = client.session("released")
        start = session.write(set={"title": "Trip"}, ttl=600).revision
        for name, value in values.items():
            session.append(Message(value, name))
        session.append("x = 1", "heap")
    command = [sys.executable, "-c", PROGRAM, node.url, str(start)]
    variables = os.environ | {"PYTHONPATH": str(tmp_path)}
    assert int(subprocess.run(command, env=variables, check=True, stdout=subprocess.PIPE).stdout) == len(values)
