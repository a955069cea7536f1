"""The check of the client's folders finds each planted fault."""

import shutil

import pytest
from javascript_imports import problems
from testbed.javascript import CLIENT

pytestmark = pytest.mark.ci


@pytest.fixture
def clients(tmp_path):
    for source in ("javascript/src", "python/src"):
        shutil.copytree(CLIENT.parent / source, tmp_path / source)
    assert problems(tmp_path) == []
    return tmp_path


@pytest.mark.parametrize(
    ("file", "line", "expected"),
    [
        ("core/wire.js", 'import {\n  Heap,\n} from "../heaps/heap.js";', "core/wire.js imports heaps/heap.js"),
        ("core/wire.js", 'export * from "../jobs/queue.js";', "imports jobs/queue.js"),
        ("core/wire.js", 'import "../index.js";', "imports index.js"),
        ("core/wire.js", 'await import("../watch/feed.js");', "imports watch/feed.js"),
        ("core/wire.js", '/** @type {import("../kv/keys.js").Value} */', "imports kv/keys.js"),
        ("logs/session.js", 'import { Reply } from "../replies/reply.js";', "imports replies/reply.js"),
        ("stray.js", "", "stray.js is in none of the folders"),
    ],
)
def test_a_wrong_import_is_found(clients, file, line, expected):
    with (clients / "javascript/src" / file).open("a") as source:
        source.write(line)
    [problem] = problems(clients)
    assert expected in problem


def test_a_folder_that_only_python_has_is_found(clients):
    shutil.copytree(clients / "python/src/raftd/_kv", clients / "python/src/raftd/_locks")
    [problem] = problems(clients)
    assert "_locks" in problem
