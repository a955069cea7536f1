"""The recipes of docs/operations/export.md and moving.md: the frameworks read what raftctl has imported."""

import json
import os
import re
import subprocess
import sys
from uuid import uuid4

import claude_agent_sdk as claude
import duckdb
import pytest
from google.genai.types import Part
from raftd.claude_agent import RaftdSessionStore
from raftd.google_adk import RaftdArtifactService, RaftdMemoryService, RaftdSessionService
from raftd.langgraph import RaftdStore
from raftd.openai_agents import RaftdSession
from testbed import manual
from testbed.cluster import Cluster
from testbed.programs import REPOSITORY

from . import harness
from .adk import event

client = harness.client
PAGE = REPOSITORY / "docs/operations/export.md"
MOVING = REPOSITORY / "docs/operations/moving.md"
_, RECOVER, _ = manual.blocks(PAGE)
_, FROM_CLAUDE = manual.blocks(MOVING)
ITEMS = [{"role": "user", "content": "é\u2028"}, {"role": "assistant", "content": "\ud83d", "n": 2**70}]


@pytest.fixture
def urls(programs, tmp_path):
    """A node without the data of other tests, which a backup would include."""
    with Cluster.on_free_ports(programs, tmp_path / "data", count=1) as cluster:
        cluster.start(timeout=60)
        yield [cluster.nodes[0].url]


@pytest.fixture
def shell(programs, urls, tmp_path):
    """Runs commands beside the converter, and returns their errors. Its date is later than all backups."""
    (tmp_path / "from_claude.py").write_text(manual.blocks(MOVING, "python")[-1])
    prelude = f"""set -e
        export HOME=$PWD RAFTCTL_ENDPOINTS={urls[0]} RAFTCTL_REPO=repo
        raftctl() {{ "{programs.raftctl}" "$@" --timeout=90; }}
        python3() {{ "{sys.executable}" "$@"; }}
        date() {{ command date -d '2 days' "$@"; }}
    """

    def run(commands):
        script = prelude + manual.checked(commands)
        done = subprocess.run(["bash", "-c", script], cwd=tmp_path, capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        return done.stderr

    return run


def prompt(text):
    message = {"role": "user", "content": text}
    return {"type": "user", "uuid": str(uuid4()), "timestamp": "2026-01-02T03:04:05.678Z", "message": message}


async def test_deleted_conversations_are_recovered_from_a_backup(client, shell):
    key = {"project_key": "PROJECT", "session_id": "SESSION"}
    keys = [key, key | {"subpath": "subagents/agent-a"}]
    user = {"app_name": "APP", "user_id": "USER"}
    artifact = user | {"session_id": "SESSION", "filename": "note.txt"}

    async def read():
        store = RaftdSessionStore(client)
        session = await RaftdSessionService(client).get_session(**user, session_id="SESSION")
        return [
            await RaftdSession(client, "SESSION").get_items(),
            *[await store.load(each) for each in keys],
            await store.list_session_summaries("PROJECT"),
            session and session.model_dump(),
            (await RaftdSessionService(client).list_sessions(**user)).model_dump()["sessions"],
            await RaftdSessionService(client).get_user_state(**user),
            await RaftdArtifactService(client).load_artifact(**artifact),
            (await RaftdMemoryService(client).search_memory(**user, query="hello")).memories,
            await RaftdStore(client).aget(("NAMESPACE",), "item"),
        ]

    await RaftdSession(client, "SESSION").add_items(ITEMS)
    for each in keys:
        await RaftdSessionStore(client).append(each, [prompt("Hello")])
    service = RaftdSessionService(client)
    session = await service.create_session(**user, session_id="SESSION")
    await service.append_event(session, event("Hello", **{"own": 1, "user:name": "Ada", "app:open": True}))
    await RaftdArtifactService(client).save_artifact(**artifact, artifact=Part(text="Hello"))
    await RaftdMemoryService(client).add_session_to_memory(session)
    await RaftdStore(client).aput(("NAMESPACE",), "item", {"text": "Hello"})
    before = await read()
    shell("raftctl backup --repo repo")
    await RaftdStore(client).adelete(("NAMESPACE",), "item")
    await RaftdSession(client, "SESSION").clear_session()
    await RaftdSessionStore(client).delete(key)
    await service.user(**user).delete()
    assert all(before) and not any(await read())

    selections = re.findall(r"(?m)\| `(--[^`]*)` \|$", PAGE.read_text())
    assert selections, "the page has no table of selections"
    for selection in selections:
        shell(re.sub(r"--session \S+", selection, RECOVER) + "rm old.jsonl")
    assert await read() == before
    await service.append_event(await service.get_session(**user, session_id="SESSION"), event("Again"))


async def test_an_export_is_queried(client, shell, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name, turns in {"eve/b é": 3, "eve/c": 2, "eve/a": 1}.items():
        await RaftdSession(client, name).add_items(ITEMS * turns)
    shell("raftctl export all.jsonl --prefix openai/eve")
    (query,) = manual.blocks(PAGE, "sql")
    assert [row[1:3] for row in duckdb.sql(query).fetchall()] == [(6, 3), (4, 2), (2, 1)]


async def test_local_transcripts_are_migrated_as_the_sdk_stores_them(client, shell, tmp_path, monkeypatch):
    monkeypatch.setenv("CLAUDE_CONFIG_DIR", str(tmp_path / ".claude"))
    project = claude.project_key_for_directory(tmp_path)
    folder = tmp_path / ".claude/projects" / project
    ids = [f"{digit * 8}-0000-4000-8000-000000000000" for digit in "231"]
    subpath = "subagents/workflows/run-1/agent-a"
    expected = claude.InMemorySessionStore()
    for age, session in enumerate(ids):
        main, agent = folder / f"{session}.jsonl", folder / session / f"{subpath}.jsonl"
        agent.parent.mkdir(parents=True)
        agent.write_text(json.dumps(prompt("Search\u2028"), ensure_ascii=False), "utf-8")
        agent.with_suffix(".meta.json").write_text('{\n"agentType": "Explore"\n}')
        entries = [prompt("Hello"), prompt("\ud83d"), {"type": "custom-title", "customTitle": str(age)}]
        main.write_text("".join(json.dumps(entry) + "\n\n" for entry in entries))
        await claude.import_session_to_store(session, expected)
        main.write_bytes(main.read_bytes() + b'{"type":"user","text":"\xc3')
        os.utime(main, (0, 1_780_000_000.25 - age))
    assert shell(FROM_CLAUDE).count("skipped") == 3

    store = RaftdSessionStore(client)
    listed = await claude.list_sessions_from_store(store, str(tmp_path))
    assert [(each.session_id, each.summary) for each in listed] == list(zip(ids, "012", strict=True))
    assert sorted(each.title for each in (await store.user(project).conversations()).conversations) == list("012")
    key = {"project_key": project, "session_id": ids[0]}
    assert await store.list_subkeys(key) == [subpath]
    for each in (key, key | {"subpath": subpath}):
        entries, new = await expected.load(each), prompt("Again")
        await store.append(each, [entries[0], new])
        assert await store.load(each) == [*entries, new]
