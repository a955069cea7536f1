"""Files in exports, imports, backups and undo."""

import asyncio
import json
import re
import subprocess
from contextlib import closing
from itertools import count

import pytest
from raftd import AsyncClient
from raftd.langgraph import RaftdStore
from testbed.proxy import Fault, Proxy
from testbed.support.backups import target
from testbed.support.commands import Command, output_of, run

from .file_subjects import FLAGS, LARGE, NAMES, SUBJECTS, heaps, upload_keys
from .test_users import token_for

pytestmark = pytest.mark.extended

ITEMS = SUBJECTS["store"]
PART_BYTES = 768 * 1024


@pytest.fixture(params=SUBJECTS.values(), ids=list(SUBJECTS))
def subject(request):
    return request.param


class Site:
    """A node, with the files of the user ada."""

    def __init__(self, node, subject, raftctl, folder):
        self.node = node
        self._subject = subject
        self._raftctl = raftctl
        self._folder = folder

    def call(self, function):
        async def main():
            async with AsyncClient(self.node.url, timeout=50) as client:
                return await function(client)

        return asyncio.run(main())

    def do(self, operation, *arguments):
        return self.call(lambda client: getattr(self._subject, operation)(self._subject.open(client), *arguments))

    def save(self, name, data):
        self.do("save", "ada", name, data)

    def state(self):
        """Also requires that no heap or marker is unused."""
        state = self.do("state")
        assert len(self.call(heaps)) == self._subject.heap_count(state)
        assert self.call(upload_keys) == []
        return state

    def words(self, *words, url=None):
        return self._raftctl, *words, "--endpoints", url or self.node.url

    def raftctl(self, *words, status=0, url=None):
        outcome = run(*self.words(*words, url=url), cwd=self._folder, seconds=180)
        assert outcome.status == status, outcome.output
        return outcome.output


@pytest.fixture
def nodes(new_cluster):
    return new_cluster(*FLAGS, founders=1)


@pytest.fixture
def sites(nodes, subject, programs, tmp_path):
    """Three clusters, of which the last is not started."""
    nodes.start(nodes.nodes[:2])
    return [Site(node, subject, programs.raftctl, tmp_path) for node in nodes.nodes]


def test_every_export_and_a_backup_have_the_files(sites, nodes, programs, tmp_path, random):
    source, imported, restored = sites
    for name, size in zip(NAMES, random.sample([len(LARGE), 2 * PART_BYTES, 13 << 20], 3), strict=True):
        source.save(name, random.randbytes(size))
    source.raftctl("export", "all.jsonl")
    source.raftctl("backup", "--repo", "repo")
    source.raftctl("backup", "file")
    exports = [(tmp_path / "all.jsonl").read_bytes()]
    for location in ["repo", "repo --live", "file", "- <file", "- < <(cat file)"]:
        command = f"{programs.raftctl} export --endpoints {source.node.url} --from {location}"
        exports.append(subprocess.check_output(["bash", "-c", command], cwd=tmp_path))
    assert len(set(exports)) == 1
    imported.raftctl("import", "all.jsonl")
    again = json.loads(imported.raftctl("import", "all.jsonl", "--output=json"))
    assert again["keys"] == 0 and again["unchanged"] >= len(NAMES)
    output_of(programs.raftctl, "restore", "--repo", "repo", *target(restored.node), cwd=tmp_path)
    nodes.start([restored.node])
    assert source.state() == imported.state() == restored.state() != []


@pytest.mark.ci
def test_an_import_replaces_a_file_only_on_request(sites):
    source, other, _ = sites
    source.save("a", LARGE + b"exported")
    other.save("a", LARGE + b"own")
    before = other.state()
    source.raftctl("export", "all.jsonl")
    assert "exists with other contents" in other.raftctl("import", "all.jsonl", status=3)
    assert other.state() == before
    other.raftctl("import", "all.jsonl", "--overwrite")
    assert other.state() == source.state()


def test_a_file_moves_to_another_user(sites, subject):
    source = sites[0]
    for name in NAMES:
        source.save(name, LARGE)
    prefix = "langgraph/store/" if subject is ITEMS else "adk/shop/@artifacts/"
    source.raftctl("export", "all.jsonl")
    source.raftctl("import", "all.jsonl", "--prefix", f"{prefix}ada/", "--to-prefix", f"{prefix}adam/")
    source.call(lambda client: subject.erase(client, "ada"))
    assert [source.do("load", "adam", name) for name in NAMES] == [LARGE] * len(NAMES) and source.state()


def test_a_file_without_all_its_contents_is_not_imported(sites, tmp_path):
    source, other, _ = sites
    source.save("a", bytes(2 * PART_BYTES))
    source.raftctl("export", "all.jsonl")
    lines = [json.loads(line) for line in (tmp_path / "all.jsonl").read_text().splitlines()]
    first = [line["type"] for line in lines].index("part")
    keys = [{name: line[name] for name in line if name != "file_size"} for line in lines if line["type"] != "part"]
    for edited, message in [
        (lines[:first] + lines[first + 1 :], "nothing was imported .* the parts of the file"),
        (lines[: first - 1] + lines[first:], "nothing was imported .* a part must follow"),
        (keys, "whose heap .* is missing"),
    ]:
        (tmp_path / "edited.jsonl").write_text("".join(json.dumps(line) + "\n" for line in edited))
        assert re.search(message, other.raftctl("import", "edited.jsonl", status=1))
        assert other.state() == []


def test_an_export_follows_files_that_change_meanwhile(sites, subject, tmp_path):
    source, imported, _ = sites
    # In the order of their keys.
    first, replaced, deleted = NAMES if subject is ITEMS else [NAMES[1], NAMES[0], NAMES[2]]
    source.save(first, bytes(2 * PART_BYTES))
    for name in (replaced, deleted):
        source.save(name, LARGE)
    with closing(Command(*source.words("export"), stderr=subprocess.DEVNULL)) as export:
        # All keys are listed by now, and the first file does not fit into the pipe.
        export.wait_for("file_size")
        for name in (replaced, deleted):
            source.do("delete", "ada", name)
        source.save(replaced, LARGE + b"new")
        assert export.wait() == 0
        (tmp_path / "all.jsonl").write_text(export.output)
    imported.raftctl("import", "all.jsonl")
    assert imported.state() == source.state()


@pytest.mark.parametrize("event", ["sweep", "lost response", "expiry"])
def test_an_upload_is_fenced(sites, event):
    def interfere():
        if event == "expiry" and other.call(heaps):
            for key in other.call(upload_keys):
                if key.endswith("/open"):
                    other.call(lambda client, key=key: client.delete(key))
        other.do("sweep")

    source, other, _ = sites
    source.save("a", LARGE)
    source.raftctl("export", "all.jsonl")
    uploads = count()

    def on_upload():
        if event == "lost response":
            return Fault("cut", direction="response") if next(uploads) % 2 == 0 else None
        return Fault(interfere, direction="response")

    with Proxy(other.node.client_port, on_upload=on_upload, hides_target=True) as proxy:
        output = other.raftctl("import", "all.jsonl", url=proxy.url, status=int(event == "expiry"))
    assert len(proxy.injected) >= 3
    if event == "expiry":
        assert "its upload has expired" in output and other.state() == []
        other.raftctl("import", "all.jsonl")
    assert other.state() == source.state()


@pytest.mark.parametrize("subject", [ITEMS], ids=["store"])
def test_an_erasure_removes_the_upload_of_an_import(sites):
    def erase():
        found.extend(other.call(heaps))
        other.call(lambda client: RaftdStore(client).asweep_ttl(erase=True))
        assert other.call(heaps) == []

    source, other, _ = sites
    source.save("a", LARGE)
    source.raftctl("export", "all.jsonl")
    found = []
    fault = Fault(erase, direction="response")
    with Proxy(other.node.client_port, on_upload=lambda: fault, hides_target=True) as proxy:
        assert "its upload has expired" in other.raftctl("import", "all.jsonl", url=proxy.url, status=1)
    assert found and other.state() == []


def test_undo_restores_a_file_only_with_its_heap(sites, subject):
    def revision():
        return source.node.get("/v1/kv?limit=1&values=false").json()["revision"]

    source = sites[0]
    source.save("a", LARGE)
    before = source.state()
    source.raftctl("backup", "--repo", "repo")
    first = revision() + 1
    source.call(lambda client: client.delete_prefix(subject.prefix))
    source.raftctl("undo", f"{first}-{revision()}", "--repo", "repo")
    assert source.state() == before
    first = revision() + 1
    source.do("delete", "ada", "a")
    output = source.raftctl("undo", f"{first}-{revision()}", "--repo", "repo", status=1)
    assert "export the file from a backup" in output and source.do("state") == []
    source.raftctl("export", "old.jsonl", "--from", "repo", "--prefix", subject.prefix)
    source.raftctl("import", "old.jsonl")
    assert source.do("state") == before


def test_an_export_names_the_files_that_it_cannot_read(closed, programs, tmp_path):
    async def save():
        token = token_for(closed, ["kv/langgraph/*", "heaps/langgraph/*"])
        async with AsyncClient(*closed.urls, token=token, authority=closed.authority, timeout=50) as client:
            for name, size in [("small", 1), ("large", 1_100_000)]:
                await ITEMS.save(ITEMS.open(client), "exported", name, bytes(size))

    asyncio.run(save())
    (tmp_path / "token").write_text(token_for(closed, ["kv/langgraph/*"]))
    words = ["--only=keys", "--prefix=langgraph/store/exported/", "--token-file=token", f"--ca={closed.authority}"]
    status, output = run(programs.raftctl, "export", *words, "--endpoints", ",".join(closed.urls), cwd=tmp_path)
    assert status == 1 and re.search("not exported: the file .*!large.*heaps/langgraph/", output), output
    assert '"key":"langgraph/store/exported/!small"' in output and '"complete":false' in output
