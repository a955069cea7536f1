"""What workers of the last release, tokens and exports make of logs, and of threads on keys."""

import re
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial

import pytest
import raftd
from langgraph.types import Command
from raftd import Client, Conflict, Forbidden, RaftdError, SessionDelete
from raftd.langgraph import RaftdSaver, RaftdStore

from .commands import raftctl
from .releases import LAST_RELEASE, on_keys, released
from .threads import DeltaLog, Log, ask, chain, config, ids, latest, on, put


def erase(client):
    client.delete_prefix("langgraph/")
    client.delete_sessions("langgraph/")


@pytest.fixture
def client(node):
    with Client(node.url, timeout=50) as client:
        erase(client)
        yield client


@pytest.fixture
def old_saver(old_client):
    return on_keys(old_client)


@pytest.fixture
def last_saver(node):
    package = released(LAST_RELEASE)
    with package.Client(node.url, timeout=50) as client:
        yield package.langgraph.RaftdSaver(client)


def logs(client):
    return [name.removeprefix("langgraph/") for name in client.sessions("langgraph/")]


def turn(saver, line, place=None):
    return chain(saver, line).invoke({"log": []}, place or on())["log"]


def test_keys_that_are_imported_beside_a_log_are_reported_and_merged(client, old_saver):
    turn(old_saver, "old")
    exported = list(client.list("langgraph/"))
    erase(client)
    turn(saver := RaftdSaver(client), "new")
    for entry in exported:
        client.put(entry.key, entry.value)
    with pytest.MonkeyPatch.context() as patch, pytest.raises(Conflict, match=r"migrate\(\)"):
        patch.setattr("raftd.langgraph._common.steps.ATTEMPTS", 2)
        saver.get_tuple(on())
    assert saver.migrate() == 1
    states = [saved.checkpoint["channel_values"].get("log") for saved in saver.list(on())]
    assert ["old"] in states and ["new"] in states


@pytest.mark.nightly(job="frameworks")
def test_old_and_new_workers_lose_no_acknowledged_turn_during_a_migration(client, old_saver, last_saver, random):
    def work(saver, name, thread):
        acknowledged = []
        for number in range(8):
            with suppress(Exception):
                turn(saver, f"{name}{number}", on(thread))
                acknowledged.append(f"{name}{number}")
        return acknowledged

    def migrate(delay):
        time.sleep(delay)
        with suppress(RaftdError):
            RaftdSaver(client).migrate()

    for thread in map(str, range(15)):
        turn(old_saver, "first", on(thread))
        new_saver = RaftdSaver(client)
        with ThreadPoolExecutor(3) as pool:
            pool.submit(migrate, random.uniform(0, 0.3))
            workers = [pool.submit(work, *each, thread) for each in [(last_saver, "old"), (new_saver, "new")]]
        # Each turn of the new worker that overlaps one of the old worker may get a Conflict. This one overlaps none.
        turn(new_saver, "last", on(thread))
        (saver := RaftdSaver(client)).migrate()
        lines = {line for saved in saver.list(on(thread)) for line in saved.checkpoint["channel_values"].get("log", ())}
        assert {"first", "last", *workers[0].result(), *workers[1].result()} <= lines


def test_a_cluster_with_tokens_gets_logs_and_a_token_for_keys_still_reads_and_deletes(closed):
    def connect(package, name, *rules):
        token = closed.token("create", name, "--write=kv/langgraph/*", *rules)
        return package.Client(*closed.urls, token=token, authority=closed.authority, timeout=50)

    rule = "--write=sessions/langgraph/*"
    with (
        connect(released("0.11"), "old", rule) as old,
        connect(raftd, "narrow") as narrow,
        connect(raftd, "new", rule) as new,
    ):
        for thread in ("thread", "other"):
            turn(on_keys(old), "a", on(thread))
        before = list(new.list("langgraph/"))
        saver = RaftdSaver(narrow)
        for write in (
            lambda: turn(saver, lambda _: pytest.fail("it runs")),
            lambda: put(saver, config(), "1"),
            saver.migrate,
        ):
            with pytest.raises(Forbidden, match=r"--write 'sessions/langgraph/\*'"):
                write()
        assert (len(list(saver.list(None))), list(new.list("langgraph/")), logs(new)) == (6, before, [])
        turn(RaftdSaver(new), "b")
        turn(RaftdSaver(new), "b", on("new"))
        assert (turn(RaftdSaver(new), "c"), logs(new)) == ([*"abc"], ["new", "thread"])
        saver.prune(["other"])
        saver.delete_thread("other")
        assert RaftdSaver(new).get_tuple(on("other")) is None
        erase(new)


@pytest.mark.parametrize("missing", ["kv", "sessions", "heaps"])
@pytest.mark.parametrize("may_read", [False, True])
def test_forbidden_names_only_the_missing_rule(missing, may_read, closed, random):
    def connect(name, *rules, package=raftd):
        token = closed.token("create", f"{thread}-{name}", *rules)
        return package.Client(*closed.urls, token=token, authority=closed.authority, timeout=50)

    thread = f"{missing}-{may_read:d}"
    rules = [f"--write={kind}/langgraph/*" for kind in ("kv", "sessions", "heaps") if kind != missing]
    rules += [f"--read={missing}/langgraph/*"] if may_read else []
    calls = [] if may_read else [lambda saver: saver.get_tuple(on(thread)), lambda saver: list(saver.list(None))]
    calls += [] if (missing, may_read) == ("heaps", True) else [lambda saver: saver.copy_thread(thread, "copy")]
    calls += [lambda saver: put(saver, config(thread), "2", run="other"), lambda saver: saver.delete_thread(thread)]
    with (
        connect("all", "--admin") as admin,
        connect("old", "--admin", package=released("0.11")) as old,
        connect("tested", *rules) as tested,
    ):
        put(on_keys(old), config(thread), "1", random.randbytes(600_000))
        if missing != "heaps":
            RaftdSaver(admin).migrate([thread])
        for call in calls:
            with pytest.raises(Forbidden) as raised:
                call(RaftdSaver(tested))
            assert re.findall("--write '(.*?)'", str(raised.value)) == [f"{missing}/langgraph/*"]
        erase(admin)


@pytest.mark.parametrize("layout", ["logs", "keys"])
def test_threads_and_items_survive_export_and_import(layout, client, old_saver, node, programs, tmp_path):
    writer = RaftdSaver(client) if layout == "logs" else old_saver
    nodes = ["a" * 600, chain(None, "inner", ask), "b"]
    for state in (Log, DeltaLog):
        for input in ({"log": []}, Command(resume="yes"), {"log": []}):
            chain(writer, *nodes, state=state).invoke(input, on(state.__name__), durability="sync")
    store = RaftdStore(client)
    for key in "bac":
        store.put(("notes",), key, {"text": key}, ttl=60)
    before = [list(writer.list(on(state.__name__))) for state in (Log, DeltaLog)], store.search(("notes",))

    raftctl(programs, "export", tmp_path / "all.jsonl", f"--endpoints={node.cluster_address}")
    erase(client)
    raftctl(programs, "import", tmp_path / "all.jsonl", f"--endpoints={node.cluster_address}")

    saver = RaftdSaver(client)
    assert ([list(saver.list(on(state.__name__))) for state in (Log, DeltaLog)], store.search(("notes",))) == before
    for state, history in zip((Log, DeltaLog), before[0], strict=True):
        graph = chain(saver, *nodes, state=state)
        values = graph.invoke(Command(resume="again"), thread := on(state.__name__))
        assert values["log"][-2:] == ["again", "b"] and ids(saver.list(thread))[-len(history) :] == ids(history)
        saver.prune([state.__name__])
        assert graph.get_state(thread).values == values


def test_large_values_pass_through_a_real_node(client, random):
    large = random.randbytes(9_000_000)
    saver = RaftdSaver(client)
    place = put(saver, put(saver, config(), "1", large), "2", large + b"more")
    saver.put_writes(place, [("value", large)], "task")
    saver.prune(["thread"])
    assert client.session("langgraph/thread").info().size < 1.4 * len(large)
    saved = RaftdSaver(client).get_tuple(on())
    assert latest(saver, config()) == large + b"more" and saved.pending_writes == [("task", "value", large)]


def test_the_cluster_expires_a_log_that_no_sweeper_reaches(client, monkeypatch):
    monkeypatch.setattr("raftd.langgraph._common.sweeper.Sweeper.start", lambda _: None)
    saver = RaftdSaver(client, ttl={"default_ttl": 0.001, "sweep_interval_minutes": 0.001})
    with client.watch(session="langgraph/thread") as changes:
        put(saver, config(), "1")
        assert any(isinstance(change, SessionDelete) for change in changes)
    assert (saver.get_tuple(on()), saver.sweep_ttl()) == (None, 1)
    assert [entry.key for entry in client.list("langgraph/")] == ["langgraph/layout"]


@pytest.mark.parametrize("release", [LAST_RELEASE, None])
@pytest.mark.parametrize("removal", ["sweep_ttl", "delete_for_runs", "delete_thread"])
def test_only_an_explicit_delete_takes_the_replies_along(removal, release, client, node, clock, cleanup):
    package = released(release) if release else raftd
    put(RaftdSaver(client), config("other"), "1", run="other")
    own = cleanup.enter_context(package.Client(node.url, timeout=50))
    saver = package.langgraph.RaftdSaver(own, ttl={"default_ttl": 60})
    put(saver, config(), "1", run="run")
    (reply := client.session("langgraph/thread/@raftd/replies/r1")).write(set={"timeout": 60, "keep_partial": False})
    clock.minutes += 100 * (removal == "sweep_ttl")
    getattr(saver, removal)(*{"sweep_ttl": [], "delete_for_runs": [["run"]], "delete_thread": ["thread"]}[removal])
    assert logs(client) == ["other"] and (reply.info() is None) == (removal == "delete_thread")


def test_an_export_names_the_thread_whose_heaps_it_omits(client, old_client, node, programs, tmp_path, random):
    put(on_keys(old_client), config("large"), "1", random.randbytes(600_000))
    export = partial(raftctl, programs, "export", f"--endpoints={node.cluster_address}")
    assert 'LangGraph thread "large"' in export(tmp_path / "keys.jsonl", "--only=sessions,keys", status=1)
    assert "LangGraph" not in export(tmp_path / "heaps.jsonl")
    RaftdSaver(client).migrate()
    assert "LangGraph" not in export(tmp_path / "logs.jsonl")


@pytest.mark.parametrize("layout", ["logs", "keys"])
def test_a_deleted_thread_continues_after_an_undo(layout, client, old_client, node, programs, tmp_path):
    saver = RaftdSaver(client)
    for line in "ab":
        turn(saver if layout == "logs" else on_keys(old_client), line * 600)
    history = list(saver.list(on()))
    place = [f"--endpoints={node.cluster_address}", "--repo", tmp_path / "repo"]
    raftctl(programs, "backup", *place)
    first = client.put("before", "") + 1
    saver.delete_thread("thread")
    raftctl(programs, "undo", f"{first}-{client.put('after', '')}", *place)
    assert list(saver.list(on())) == history and saver.get_tuple(on()) == history[0]
    if layout == "keys":
        saver.copy_thread("thread", "copy")
        assert saver.migrate(["thread"]) == 1 and list(saver.list(on())) == history
    assert turn(saver, "c") == ["a" * 600, "b" * 600, "c"]
