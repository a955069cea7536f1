"""An export has the selected heaps, and those that its steps name, or it fails."""

import json
from urllib.parse import quote

import pytest
from testbed.support.callers import api
from testbed.support.exports import END
from testbed.support.heaps import compose, get, put, store
from testbed.support.tokens import new_caller, require_tokens

NAMES = ["a", "a/1", "a/\u00e9", "a/e\u0301", "a/%2F ?", "ab", "b/1", "shared"]


def encoded(name):
    return quote(name, safe="")


def step(node, log, output, **fields):
    document = {"code": "x", "output_heap": output, **fields}
    assert api(node).ask("POST", f"/v1/sessions/{encoded(log)}/entries", json=document).status in (200, 201)


def tag(node, heap, tags):
    assert api(node).ask("PUT", f"/v1/heaps/{encoded(heap)}/tags", json=tags).status == 200


def heaps(node):
    """The contents, media type and tags of each heap."""
    found = {}
    for query in "", "?contents=true":
        for item in node.get(f"/v1/heaps{query}").json()["results"]:
            contents = get(node, encoded(item["heap"])).body if "size" in item else None
            found[item["heap"]] = (contents, item.get("type"), item["tags"])
    return found


def outputs(node, log):
    return [entry["output_heap"] for entry in node.get(f"/v1/sessions/{encoded(log)}/entries").json()["entries"]]


def fill(node, random):
    """Returns the heaps that the steps of each log name, of which some do not exist."""
    store(node, "piece", b"piece")
    for name in NAMES:
        kind = random.choice(["contents", "contents", "composed", "none"])
        if kind == "contents":
            headers = random.choice([{}, {"Content-Type": "image/png"}])
            assert put(node, encoded(name), random.randbytes(random.choice([0, 9, 900_000])), headers).status == 201
        elif kind == "composed":
            assert compose(api(node), encoded(name), "piece", "piece").status == 201
        if random.random() < 0.5:
            tag(node, name, {"z": "", 'é"': name})
    named = {log: random.sample([*NAMES, "absent"], 3) for log in ("a", "a/chat", "b/chat")}
    for log, (first, second, third) in named.items():
        step(node, log, first)
        step(node, log, second, input_heap=third)
    return named


def test_every_source_and_selection_has_its_heaps(raftctl, node, member, random):
    named, stored = fill(node, random), heaps(node)
    raftctl("backup", "file")
    raftctl("backup", "--repo", "repo")
    everything = raftctl("export").data
    for words, expected in [
        ([], set(stored)),
        (["--prefix=a/"], {name for name in NAMES if name.startswith("a/")} | set(named["a/chat"])),
        (["--session=a"], set(named["a"])),
        (["--only=sessions,keys"], set()),
    ]:
        raftctl.connect(node)
        exported = raftctl("export", *words).data
        for source in "file", "repo":
            assert raftctl("export", "--from", source, *words).data == exported, (source, words)
        assert raftctl.load(exported, "--output=json").json()["heaps"] == 0, "the source has them all"
        raftctl.connect(member)
        for data, selection in (exported, []), (everything, words):
            for name in heaps(member):
                api(member).ask("DELETE", f"/v1/heaps/{encoded(name)}")
            raftctl.load(data, *selection)
            assert heaps(member) == {name: stored[name] for name in expected if name in stored}, words


@pytest.mark.parametrize("is_piped", [False, True])
def test_steps_follow_their_heaps_to_a_new_prefix(raftctl, node, is_piped):
    for name in "old/memory", "shared":
        store(node, encoded(name), b"exported")
    for name in "old/memory", "old/elsewhere", "shared":
        step(node, "old/chat", name)
    exported = raftctl("export", "--prefix=old/").data
    for name in "old/memory", "shared":
        store(node, encoded(name), b"live")
    words = ["--prefix=old/", "--to-prefix=new/", "--overwrite"]
    result = (
        raftctl("import", "-", *words, stdin=exported, status=3)
        if is_piped
        else raftctl.load(exported, *words, status=3)
    )
    assert 'the heap "shared" exists with other contents' in result.errors
    assert outputs(node, "new/chat") == ["new/memory", "old/elsewhere", "shared"]
    contents = {name: heap[0] for name, heap in heaps(node).items()}
    assert contents == {"new/memory": b"exported", "old/memory": b"live", "shared": b"live"}


def test_an_import_replaces_a_heap_only_on_request(raftctl, node):
    store(node, "heap", b"exported")
    tag(node, "heap", {"by": "export"})
    exported, original = raftctl("export").data, heaps(node)
    for change in (lambda: store(node, "heap", b"imported")), (lambda: tag(node, "heap", {"by": "user"})):
        change()
        changed = heaps(node)
        raftctl.load(exported, status=3)
        raftctl.load(exported, "--skip-existing")
        assert heaps(node) == changed
        raftctl.load(exported, "--overwrite")
        assert heaps(node) == original
    # As after an import that was killed between the contents and the tags.
    api(node).ask("DELETE", "/v1/heaps/heap/tags")
    raftctl.load(exported)
    assert heaps(node) == original
    lines = [line for line in exported.splitlines(keepends=True) if b'"part"' not in line]
    assert 'the parts of the heap "heap" have 0 bytes' in raftctl.load(b"".join(lines), status=1).errors


def test_a_backup_without_contents_is_neither_exported_nor_restored_in_silence(raftctl, node, tmp_path):
    store(node, "memory", b"notes")
    step(node, "agent", "memory")
    (tmp_path / "bare").write_bytes(node.get("/v1/backup").body)
    result = raftctl("export", "--from=bare", status=1)
    assert 'the heap "memory"' in result.errors and "--only sessions,keys" in result.errors
    assert json.loads(result.data.splitlines()[-1]) == END | {"complete": False}
    assert "partial" in raftctl.load(result.data).errors
    raftctl("export", "--from=bare", "--only=sessions,keys")
    assert "--allow-missing-contents" in raftctl.restore_fails("bare")
    raftctl("restore", "bare", "restored", "--cluster-port=1", "--allow-missing-contents")


@pytest.mark.parametrize("rules", [[], ["heaps/ada/other/*"], ["heaps/ada/x/*", "heaps/ada/y/*"]])
def test_a_named_heap_that_the_token_may_not_read_fails_the_export(raftctl, node, rules):
    store(node, "ada%2Fmemory", b"notes")
    step(node, "ada/chat", "ada/memory")
    admin = require_tokens(node)
    rules = ["sessions/ada/*", "kv/ada/*", *rules]
    token = new_caller(admin, "narrow", read=rules).access.token
    assert 'the heap "ada/memory"' in raftctl("export", "--prefix=ada/", status=1, RAFTCTL_TOKEN=token).errors
    raftctl("export", "--prefix=ada/", "--only=sessions,keys", RAFTCTL_TOKEN=token)
    token = new_caller(admin, "wide", read=[*rules, "heaps/ada/memory"]).access.token
    assert [record.get("heap") for record in raftctl.records(RAFTCTL_TOKEN=token)][-2] == "ada/memory"
