"""A worker that runs a graph on one thread again and again, under the thread's lease."""

import os
import time
from contextlib import suppress
from pathlib import Path
from typing import TypedDict

from langgraph.graph import END, START, StateGraph
from raftd import Client, LeaseHeld, LeaseLost
from raftd.langgraph import RaftdSaver

from .supervisor import LEASE_TTL, TIMEOUT_SECONDS

STEPS_OF_A_RUN = 10
STEP_SECONDS = 0.2


class Count(TypedDict, total=False):
    count: int


def step(state: Count) -> Count:
    time.sleep(STEP_SECONDS)
    return {"count": state.get("count", 0) + 1}


def work(urls: list[str], thread: str, stop_file: Path, is_fenced: bool) -> None:
    """Each run is named by the token of its lease, and `held/TOKEN` expires with that lease."""
    client = Client(*urls, timeout=TIMEOUT_SECONDS)
    owner = str(os.getpid())
    # A claim is mere text: the cluster must reject the write, not the worker's own clock.
    claims: dict[str, str] = {}
    builder = StateGraph(Count).add_node(step).add_edge(START, "step")
    builder.add_conditional_edges("step", lambda state: "step" if state["count"] % STEPS_OF_A_RUN else END)
    # Only the lease may reject a write.
    saver = RaftdSaver(client, lease=claims.get if is_fenced else None, exclusive=False)
    graph = builder.compile(checkpointer=saver)
    while not stop_file.exists():
        with suppress(LeaseHeld, LeaseLost), client.lease(thread, owner=owner, ttl=LEASE_TTL, wait=LEASE_TTL) as lease:
            claims[thread] = lease.claim
            client.put(f"held/{lease.token}", "", ends_with=lease, lease=lease)
            try:
                graph.invoke(Count(), {"configurable": {"thread_id": thread}, "metadata": {"run_id": str(lease.token)}})
            except LeaseLost:
                client.put(f"rejected/{lease.token}", "")
