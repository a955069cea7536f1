"""The disk limits threads in logs, and a full cluster says how to get there."""

from concurrent.futures import ProcessPoolExecutor
from itertools import count
from multiprocessing import get_context
from random import Random

import pytest
from raftd import Client, RaftdError
from raftd.langgraph import RaftdSaver
from testbed.archive import ARCHIVED, gauge
from testbed.cluster import Cluster

from .commands import raftctl
from .releases import on_keys, released
from .test_full_cluster import fill
from .threads import chat, config, ids, latest, on, put

PATIENCE = ["--election-timeout-min=1000", "--election-timeout-max=1500"]


def texts(thread, turns, size):
    """The question and the reply of each turn."""
    random = Random(thread)
    return [random.randbytes(length // 2).hex() for _ in range(turns) for length in (size // 5, size * 4 // 5)]


def talk(urls, threads, turns, size):
    with Client(*urls, timeout=50) as client:
        saver = RaftdSaver(client)
        for thread in threads:
            lines = iter(texts(thread, turns, size))
            graph = chat(saver, lines.__next__)
            for question in lines:
                graph.invoke({"messages": [("user", question)]}, on(thread))
            if thread % 50 == 0:
                print(f"thread {thread} is stored", flush=True)


@pytest.mark.parametrize(
    ("limit", "threads", "turns", "size", "workers"),
    [(1, 6, 6, 40_000, 0), pytest.param(64, 500, 100, 1000, 2, marks=pytest.mark.nightly(job="frameworks"))],
)
def test_threads_exceed_the_state_limit_and_continue_after_a_restore(
    limit, threads, turns, size, workers, programs, tmp_path, random
):
    flags = [f"--max-state-size={limit}MiB", *PATIENCE]
    with Cluster.on_free_ports(programs, tmp_path / "first", flags) as cluster:
        cluster.start()
        urls = [node.url for node in cluster.nodes]
        if workers:
            with ProcessPoolExecutor(workers, get_context("spawn")) as pool:
                shares = [range(first, threads, workers) for first in range(workers)]
                for future in [pool.submit(talk, urls, share, turns, size) for share in shares]:
                    future.result()
        else:
            talk(urls, range(threads), turns, size)
        leader = cluster.wait_leader()
        archived = gauge(leader, ARCHIVED)
        print(f"{archived >> 20} MiB archived, {gauge(leader, 'raftd_state_size_bytes') >> 20} MiB of state")
        assert archived > limit << 20
        raftctl(programs, "backup", "--repo", tmp_path / "repo", f"--endpoints={cluster.endpoints}")

    with Cluster.on_free_ports(programs, tmp_path / "second", flags, count=1) as cluster:
        [node] = cluster.nodes
        place = [node.data, "--node-id", node.node_id, "--advertise-addr", node.cluster_address]
        raftctl(programs, "restore", "--repo", tmp_path / "repo", *place)
        cluster.start()
        with Client(node.url, timeout=50) as client:
            graph = chat(RaftdSaver(client))
            for thread in range(threads):
                messages = graph.invoke({"messages": [("user", "more")]}, on(thread))["messages"]
                assert [each.content for each in messages] == [*texts(thread, turns, size), "more", "noted"]
            assert len(list(graph.get_state_history(on(random.randrange(threads))))) == 3 * (turns + 1)


def test_a_full_cluster_names_the_remedies_and_they_work(programs, tmp_path, clock, random, caplog):
    with Cluster.on_free_ports(programs, tmp_path, ["--max-state-size=1MiB", "--archive-after=never"], 1) as cluster:
        cluster.start()
        url = cluster.nodes[0].url
        with Client(url, timeout=50) as client, released("0.11").Client(url, timeout=50) as old:
            saver = RaftdSaver(client, ttl={"default_ttl": 10, "refresh_on_read": True}, part_size=20_000)
            kept = random.randbytes(50_000)
            for thread in ("pruned", "undone", "deleted", "expired", "keys"):
                writer = on_keys(old) if thread == "keys" else saver
                first = put(writer, config(thread), "1", random.randbytes(70_000), run=f"first {thread}")
                put(writer, first, "2", kept, run=thread)
            names = count()
            clock.minutes = 5

            def when_full(action, *arguments):
                fill(client, names)
                return action(*arguments)

            for action, *arguments in [
                (put, saver, config(), "1"),
                (put, saver, config("keys"), "3"),
                (saver.migrate,),
            ]:
                with pytest.raises(RaftdError, match=r"^the cluster has reached its state limit.*prune.*migrate"):
                    when_full(action, *arguments)
            assert when_full(latest, saver, config("keys")) == kept
            assert when_full(latest, saver, config("expired")) == kept and "was not refreshed" in caplog.text
            when_full(saver.prune, ["pruned"])
            when_full(saver.delete_for_runs, ["first undone"])
            assert [ids(saver.list(on(thread))) for thread in ("pruned", "undone")] == [["2"], ["2"]]
            when_full(saver.delete_thread, "deleted")
            clock.minutes = 60
            assert when_full(saver.sweep_ttl) == 3
            saver.prune(["keys"])
            assert (saver.migrate(), latest(saver, config("keys"))) == (1, kept)
