"""raftctl heaps --all: one list of the heaps that have contents or tags."""

import json
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote

import pytest
from testbed.support.callers import api
from testbed.support.commands import run
from testbed.support.heaps import store


@pytest.fixture
def raftctl(programs, node):
    """Runs a command that must succeed, and returns its lines."""

    def lines(*words):
        outcome = run(programs.raftctl, *words, "--endpoints", f"127.0.0.1:{node.client_port}")
        assert outcome.status == 0, outcome.output
        return outcome.output.splitlines()

    return lines


def tag(node, heap, **tags):
    assert api(node).ask("PUT", f"/v1/heaps/{quote(heap)}/tags", json=tags).status == 200


def test_all_includes_heaps_with_only_contents_or_only_tags(raftctl, node):
    def rows(*words):
        return [" ".join(line.split()) for line in raftctl("heaps", *words)]

    assert rows("--all") == []
    store(node, "both", b"abc")
    store(node, "contents", b"")
    tag(node, "both", kind="a")
    tag(node, "tags", kind="b")
    assert rows("--all") == ["HEAP SIZE TAGS", "both 3 B kind=a", "contents 0 B -", "tags - kind=b"]
    assert rows("--all", "--tag", "kind=a")[1:] == ["both 3 B kind=a"]
    assert rows("--all", "--stale", "c")[1:] == ["contents 0 B -"]
    assert rows() == ["HEAP TAGS", "both kind=a", "tags kind=b"]
    assert [line.split()[0] for line in raftctl("heap", "list")[1:]] == ["both", "contents"]
    assert "raftctl heaps --all" in rows("list")[0]


def test_names_are_merged_in_byte_order(raftctl, node):
    """The first and the last name are equal under Unicode normalization."""
    names = ["e\u0301", "z", "\u00e9"]
    tag(node, names[0], kind="a")
    for name in names[1:]:
        store(node, quote(name), b"x")
    assert [json.loads(line)["heap"] for line in raftctl("heaps", "--all", "--output", "json")] == names


@pytest.mark.extended
def test_both_listings_are_paged(raftctl, node):
    """Each listing exceeds a page of 1,000 heaps, and their pages end at different names."""
    sizes = {f"h{number:04}": None if number % 20 == 0 else 0 for number in range(1100)}
    tagged = {name for number, name in enumerate(sizes) if number % 15 != 1}

    def create(names):
        with api(node).connection() as client:
            for name in names:
                if sizes[name] is not None:
                    assert client.request("PUT", f"/v1/heaps/{name}", b"").status == 201
                if name in tagged:
                    headers = {"Content-Type": "application/json"}
                    assert client.request("PUT", f"/v1/heaps/{name}/tags", b'{"k":"v"}', headers).status == 200

    with ThreadPoolExecutor(16) as pool:
        list(pool.map(create, [list(sizes)[start::16] for start in range(16)]))
    heaps = map(json.loads, raftctl("heaps", "--all", "--output", "json"))
    assert [(heap["heap"], heap.get("size"), bool(heap["tags"])) for heap in heaps] == [
        (name, size, name in tagged) for name, size in sizes.items()
    ]
    names = list(sizes)
    assert [line.split()[0] for line in raftctl("heaps", "--all")] == ["HEAP", *names[:1000], "HEAP", *names[1000:]]
