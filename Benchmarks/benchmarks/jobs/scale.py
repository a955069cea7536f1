"""What a job costs at scale, and what an idle worker writes."""

import time
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from testbed.cluster import Cluster
from testbed.figures import markdown_head, markdown_row, median
from testbed.programs import Programs

from benchmarks.jobs.trial import LANGUAGES, Contender, Load, commit_index, raftd_nodes, worker_command
from benchmarks.rounds import interleave

GROWTH = 1.5
"""The most that a job may cost, as a multiple of its cost in the small case."""
FIGURES = {"total_us": "CPU µs", "nodes_us": "nodes", "workers_us": "workers", "entries": "log entries"}


def cost(raftd: Path, drain: Load, trickle: Load, backlog: int, rounds: int, record: dict[str, Any]) -> bool:
    # Further jobs keep all workers busy until the measurement ends.
    small = replace(drain, backlog=drain.backlog + drain.warm_up)
    # By the figure that must not grow. Between single jobs, the timers of idle processes take much of the CPU time.
    groups = {
        "total_us": {
            "the small case": small,
            f"a backlog of {backlog:,}": replace(small, backlog=small.backlog + backlog),
            "50 workers": replace(small, workers=50),
            "a concurrency of 1,000": replace(small, concurrency=1000),
        },
        "entries": {"single jobs, 1 worker": trickle, "single jobs, 50 workers": replace(trickle, workers=50)},
    }
    loads = groups["total_us"] | groups["entries"]
    is_met = True
    for language in LANGUAGES:
        runs: dict[str, list[dict[str, float]]] = {name: [] for name in loads}
        for _, name in interleave(list(loads), rounds):
            with raftd_nodes(raftd) as nodes:
                run = Contender.of_raftd(nodes, language).measure(loads[name])
            run["total_us"] = run["nodes_us"] + run["workers_us"]
            runs[name].append({figure: round(run[figure], 3) for figure in FIGURES})
        record[f"cost, {language}"] = runs
        print(markdown_head(f"A job in {language}, medians of {rounds} rounds", "", *FIGURES.values(), "growth"))
        medians = {name: {each: median([run[each] for run in runs[name]]) for each in FIGURES} for name in loads}
        for figure, group in groups.items():
            for name in group:
                *times, entries = medians[name].values()
                growth = medians[name][figure] / medians[next(iter(group))][figure]
                cells = [*(f"{each:,.0f}" for each in times), f"{entries:.3f}", f"{growth:.2f} in {FIGURES[figure]}"]
                print(markdown_row(name, *cells))
                is_met &= growth <= GROWTH
    return is_met


def idle(programs: Programs, seconds: float, record: dict[str, Any]) -> bool:
    """On one node, since a larger cluster writes entries of its own to compare its state hashes."""
    with TemporaryDirectory() as folder, Cluster.on_free_ports(programs, Path(folder), count=1) as cluster:
        cluster.start()
        python, javascript = [Contender(worker_command(language), [cluster.nodes[0].url]) for language in LANGUAGES]
        with python.working(Load(jobs=5, warm_up=1)), javascript.working(Load(jobs=5, warm_up=1)):
            # The last job has only started.
            time.sleep(1)
            before = commit_index(cluster)
            time.sleep(seconds)
            entries = commit_index(cluster) - before
    record["idle"] = {"seconds": seconds, "entries": entries}
    print(f"\nAn idle worker in each language: {entries} log entries in {seconds:g} s.")
    return entries == 0
