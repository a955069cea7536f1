"""Exports of a cluster and of its backups have the same data, which an import preserves."""

import json
import lzma
import os
import shutil
from base64 import b64encode
from contextlib import closing, suppress
from urllib.parse import quote

import pytest
from testbed import manual
from testbed.history import RELEASED, versions_with
from testbed.support.backups import files, flip_bit
from testbed.support.callers import api
from testbed.support.commands import output_of, read_some
from testbed.support.etcd import call
from testbed.support.exports import END, decoded, key, log
from testbed.support.heaps import store
from testbed.support.tokens import new_caller, require_tokens

PAGE = "docs/operations/export.md"
NAMES = ["..", ".", "a/entries", "a//b/", ' é😀"\\%2F?#+&\n', "n" * 512]
NUMBERS = "[123456789012345678901234567890,1.10,-0.0,1e400]"
STEP = {"input_heap": "h0", "output_heap": "h1", "output_fs": "fs", "code": "x = 1\n", "meta": {"ok": [None]}}
MESSAGES = [{"id": "m", "data": None}, {"data_text": r'["\ud800", NaN]'}, {"data": "\0\x7f\u2028😀"}]


def fill(caller):
    """Writes every kind of log and key."""

    def send(method, path, body=None, headers=None, **document):
        response = caller.ask(method, f"/v1/{path}", body, headers, json=document or None)
        assert response.status in (200, 201), (path, response)
        return response.json()

    for name in ("chat", "trimmed", "emptied"):
        send("POST", f"sessions/{name}/entries", **STEP)
        send("POST", f"sessions/{name}", append=MESSAGES, set={"z": None, 'é"': {"b": 1, "a": 2}}, ttl=86400.5)
    send("POST", "sessions/chat/fork", to="fork", through=1)
    send("POST", "sessions/fork", f'{{"append":[{{"data":{NUMBERS}}}]}}', {"Content-Type": "application/json"})
    send("DELETE", "sessions/trimmed/entries?before=2")
    send("DELETE", "sessions/emptied/entries?before=4")
    send("POST", "sessions/empty", append=[])
    send("POST", "sessions/steps/entries", output_heap="h", code="")
    for name in NAMES:
        send("POST", f"sessions/{quote(name, safe='')}", append=[{"data": name}])
        send("PUT", f"kv/{quote(name, safe='')}", name)
    send("PUT", "kv/binary", bytes(range(256)))
    send("PUT", "kv/timed?ttl=7000", "")
    lease = send("PUT", "leases/task", owner="worker", ttl=8000)
    for name in ("leased", "detached"):
        send("PUT", f"kv/{name}?lease=task;{lease['token']}", "v")
    send("PUT", "kv/detached", "w")
    assert call(caller, "lease/grant", ID=7, TTL=9000).status == 200
    for name, lease in [(b"\xff\0", 0), (b"\xfe", 7), (b"k" * 2000, 0), (b"l" * 600, 7), (b"etcd", 7)]:
        assert call(caller, "kv/put", key=name, value=b"v", lease=lease).status == 200


@pytest.mark.smoke
def test_all_sources_and_a_round_trip_give_the_same_bytes(raftctl, node, member, tmp_path):
    fill(api(node))
    exported = raftctl("export").data
    records = decoded(exported)
    logs = {each["session"]: (each["first_index"], each["entries"]) for each in records if each["type"] == "session"}
    sizes = {"chat": (0, 4), "fork": (0, 3), "trimmed": (2, 2), "emptied": (4, 0), "empty": (0, 0), "steps": (0, 1)}
    assert logs == sizes | dict.fromkeys(NAMES, (0, 1))
    chat, *entries = (each for each in records if each.get("session") == "chat")
    assert (chat["ttl"], chat["state"]) == (86400.5, {"z": None, 'é"': {"b": 1, "a": 2}})
    assert all(entry.items() >= sent.items() for entry, sent in zip(entries, [STEP, *MESSAGES], strict=True))
    assert NUMBERS.encode() in exported and b64encode(bytes(range(256))) in exported
    ttls = {each.get("key") or each["key_base64"]: each.get("ttl") for each in records if each["type"] == "key"}
    permanent = dict.fromkeys([*NAMES, "binary", "detached", "/wA=", "k" * 2000])
    assert ttls == permanent | {"timed": 7000, "leased": 8000, "etcd": 9000, "/g==": 9000, "l" * 600: 9000}

    raftctl("backup", "backup")
    raftctl("backup", "--repo", "repo")
    node.kill()
    for source, stdin in [("backup", b""), ("repo", b""), ("-", (tmp_path / "backup").read_bytes())]:
        assert raftctl("export", "--from", source, stdin=stdin).data == exported, source
    assert not files(tmp_path / "staging")

    raftctl.connect(member)
    raftctl.load(exported)
    assert raftctl("export").data == exported
    assert raftctl.json("import", "-", stdin=exported)["unchanged"] == len(logs) + len(ttls)
    raftctl.load(exported, "--overwrite")
    assert raftctl("export").data == exported


@pytest.mark.extended
def test_a_50_mb_conversation_and_lists_of_several_pages(raftctl):
    records = log("large", *(f"{number}\n" + "x" * 20_000 for number in range(2500)))
    records += [each for number in range(1001) for each in log(f"small-{number:04}")]
    records += [each for number in range(1001) for each in key(f"{number:04}", "v")]
    raftctl.load(records)
    raftctl("backup", "backup")
    assert raftctl.records() == records
    assert raftctl.records("--from", "backup") == records


@pytest.mark.extended
@pytest.mark.parametrize("release", versions_with("data.tar.xz"))
def test_a_backup_of_a_release_has_the_data_that_a_restore_gives(offline, member, release, tmp_path):
    (file,) = [*RELEASED.glob(f"{release}/backup*"), *RELEASED.glob(f"{release}/repository*")]
    source = restored = ["backup"]
    if file.name == "repository.tar.xz":
        shutil.unpack_archive(file, tmp_path / "backup")
        restored = ["--repo", "backup"]
    elif file.name == "backup.tar.xz":
        shutil.unpack_archive(file, tmp_path)
        source = restored = ["backup", "--contents", "contents"]
    else:
        (tmp_path / "backup").write_bytes(lzma.decompress(file.read_bytes()) if file.suffix else file.read_bytes())
    records = offline.records("--from", *source)
    assert {each["type"] for each in records} >= {"session", "entry", "key"}
    offline.connect(member)
    offline.load(records)
    assert offline.records() == records
    offline.restore(member, *restored)
    assert offline.records() == records


@pytest.mark.debian("rclone")
def test_a_heap_is_extracted_from_each_kind_of_backup(raftctl, node, tmp_path):
    data = store(node, "heap")
    store(node, "other", b"other")
    for words in (["file"], ["split", "--contents", "chunks"], ["--repo", "repo"]):
        raftctl("backup", *words)
    for words in (["file"], ["split", "--contents", "chunks"], ["repo"], [f":local:{tmp_path}/repo"]):
        assert raftctl("export", "--heap", "heap", "--from", *words).data == data
    raftctl("export", "out", "--heap", "absent", "--from", "file", status=2)
    assert "--contents" in raftctl("export", "out", "--heap", "heap", "--from", "split", status=1).errors
    flip_bit(tmp_path / "file")
    raftctl("export", "out", "--heap", "heap", "--from", "file", status=1)
    assert not list(tmp_path.glob("out*"))


def test_selection(raftctl, tmp_path):
    raftctl.load(log("a", 1) + log("ab", 2) + log("b", 3) + key("a", "4") + key("b", "5"))
    raftctl("backup", "backup")
    for source in ([], ["--from", "backup"]):
        assert raftctl.records(*source, "--prefix=a") == log("a", 1) + log("ab", 2) + key("a", "4")
        assert raftctl.records(*source, "--session=a") == log("a", 1)
        assert raftctl.records(*source, "--only=keys") == key("a", "4") + key("b", "5")
        assert raftctl.records(*source, "--only=sessions", "--prefix=b") == log("b", 3)
        raftctl("export", "out", *source, "--session=c", status=2)
    raftctl("export", "out", "--prefix", "", status=64)
    assert not list(tmp_path.glob("out*"))
    assert "exists" in raftctl("export", "backup", status=1).errors


def test_a_value_that_resembles_a_file_is_a_file_only_where_clients_keep_them(raftctl, node):
    value = json.dumps({"stored in a heap: upgrade the raftd client to 0.10": "0" * 32}, separators=(",", ":"))
    names = ["@artifacts", "documents/ada", "documents/langgraph/store/ada"]
    records = [record for name in names for record in key(name, value)]
    raftctl.load(records)
    raftctl("backup", "backup")
    assert raftctl.records() == raftctl.records("--from", "backup") == records
    for name in ("langgraph/store/item", "adk/app/@artifacts/item"):
        raftctl("put", name, value)
        assert f'the file "{name}"' in raftctl("export", status=1).errors


@pytest.mark.extended
def test_a_damaged_backup_gives_its_intact_logs_and_names_the_other(raftctl, tmp_path):
    first, damaged, last = (log(name, *[name * 100_000] * count) for name, count in [("a", 1), ("b", 30), ("c", 1)])
    raftctl.load(first + damaged + last + key("k", "v"))
    raftctl("backup", "backup")
    flip_bit(tmp_path / "backup")
    result = raftctl("export", "--from", "backup", status=1)
    _, *records, end = map(json.loads, result.data.splitlines())
    assert (records, end) == (first + last + key("k", "v"), END | {"complete": False})
    assert 'the conversation "b" is damaged' in result.errors
    assert "partial" in raftctl.load(result.data).errors
    assert raftctl.records("--session=c") == last


def test_a_backup_stores_forks_once_and_exports_each_of_them(raftctl, tmp_path):
    messages = [f"{number}" * 70_000 for number in range(10)] * 4
    raftctl.load(log("b", *messages) + log("d", 1))
    for name in "ac":
        raftctl("fork", "b", name)
    raftctl("backup", "backup")
    assert (tmp_path / "backup").stat().st_size < 3_000_000
    assert raftctl.records("--from", "backup") == raftctl.records()
    assert [entry["data"] for entry in raftctl.records("--from", "backup", "--session=c")[1:]] == messages
    flip_bit(tmp_path / "backup")
    result = raftctl("export", "--from", "backup", status=1)
    assert [json.loads(line) for line in result.data.splitlines()][1:-1] == log("d", 1)
    assert 'the conversation "c" shares entries with a damaged one' in result.errors


def test_a_closed_log_that_differs_is_skipped_but_not_overwritten(raftctl):
    head, entry = log("a", 1)
    closed = [head | {"closed": {"reason": None, "stopped": True}}, entry]
    raftctl.load(closed)
    raftctl.load(closed, "--overwrite")
    raftctl.load(log("a", 1), "--skip-existing")
    assert "is closed: delete it first" in raftctl.load(log("a", 2), "--overwrite", status=1).errors
    assert raftctl.records() == closed


def test_a_scoped_token_reaches_only_its_data(raftctl, node):
    own = log("ada/chat", 1) + key("ada/key", "v", ttl=7000)
    raftctl.load(log("bob/chat", 2))
    admin = require_tokens(node)
    rules = ["sessions/ada/*", "kv/ada/*"]
    reader, writer = (new_caller(admin, right, **{right: rules}).access.token for right in ("read", "write"))
    raftctl("export", status=77)
    raftctl.load(own, status=77, RAFTCTL_TOKEN=reader)
    raftctl.load(own, RAFTCTL_TOKEN=writer)
    assert "line 1" in raftctl.load(log("bob/chat", 3), "--overwrite", status=77, RAFTCTL_TOKEN=writer).errors
    assert raftctl.records(RAFTCTL_TOKEN=reader) == own
    denied = raftctl("export", "--prefix=bob/", status=77, RAFTCTL_TOKEN=reader)
    assert denied.data == b"" and "--prefix" in denied.errors
    assert raftctl.records("--prefix=bob/", RAFTCTL_TOKEN=admin.access.token) == log("bob/chat", 2)


def test_progress_appears_only_on_a_terminal(raftctl):
    assert raftctl.load(log("a", 1)).errors == ""
    for command, verb in [("export", b" exported"), ("import", b" checked")]:
        screen, terminal = os.openpty()
        with open(screen, "rb", 0) as screen, closing(raftctl.start(command, "out", stderr=terminal)) as process:
            os.close(terminal)
            shown = b""
            # Reading fails once the process has exited.
            with suppress(OSError):
                while data := read_some(screen, 120):
                    shown += data
            assert process.wait() == 0 and verb in shown and shown.endswith(b"\r\x1b[K")


@pytest.mark.debian("jq")
def test_the_format_and_the_commands_of_the_manual(raftctl, tmp_path):
    (example,) = manual.blocks("docs/reference/export-format.md", "jsonl")
    raftctl.load(example.encode())
    assert raftctl("export").data.decode() == example
    raftctl.load(log("others", "text", [1], None))
    commands, _, query, *_ = manual.blocks(PAGE)
    script = f'set -e; raftctl() {{ "{raftctl.binary}" "$@" --timeout=90; }}\n{commands}{query}'
    printed = output_of("bash", "-c", script, cwd=tmp_path, env=raftctl.environment)
    assert printed.splitlines()[2:] == ['["openai/ada%2Fchat-1","Hello"]']
    assert len(raftctl.records("--session=staging/ada%2Fchat-1")) == 2
