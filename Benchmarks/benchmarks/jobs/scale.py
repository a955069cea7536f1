"""What a job costs at scale, and what an idle worker writes."""

import time
from dataclasses import replace
from pathlib import Path
from typing import Any

from testbed.figures import markdown_head, markdown_row, median

from benchmarks.jobs.trial import LANGUAGES, Contender, Load, commit_index, raftd_nodes
from benchmarks.rounds import interleave

GROWTH = 1.5
"""The most that a job may cost, as a multiple of its cost in the small case."""
FIGURES = {"total_us": "CPU µs", "nodes_us": "nodes", "workers_us": "workers", "entries": "log entries"}


def cost(raftd: Path, drain: Load, trickle: Load, backlog: int, rounds: int, record: dict[str, Any]) -> bool:
    # Further jobs keep all workers busy until the measurement ends.
    small = replace(drain, backlog=drain.backlog + drain.warm_up)
    groups = [
        {
            "the small case": small,
            f"a backlog of {backlog:,}": replace(small, backlog=small.backlog + backlog),
            "50 workers": replace(small, workers=50),
            "a concurrency of 1,000": replace(small, concurrency=1000),
        },
        {"single jobs, 1 idle worker": trickle, "single jobs, 50 idle workers": replace(trickle, workers=50)},
    ]
    loads = groups[0] | groups[1]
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
        for group in groups:
            medians = {name: [median([run[figure] for run in runs[name]]) for figure in FIGURES] for name in group}
            smallest = next(iter(medians.values()))[0]
            for name, (*times, entries) in medians.items():
                growth = times[0] / smallest
                print(markdown_row(name, *(f"{each:,.0f}" for each in times), f"{entries:.2f}", f"{growth:.2f}"))
                is_met &= growth <= GROWTH
    return is_met


def idle(raftd: Path, seconds: float, record: dict[str, Any]) -> bool:
    with raftd_nodes(raftd) as nodes:
        python, javascript = [Contender.of_raftd(nodes, language) for language in LANGUAGES]
        with python.working(Load(jobs=5, warm_up=1)), javascript.working(Load(jobs=5, warm_up=1)):
            # The last job has only started.
            time.sleep(1)
            before = commit_index(nodes)
            time.sleep(seconds)
            entries = commit_index(nodes) - before
    record["idle"] = {"seconds": seconds, "entries": entries}
    print(f"\nAn idle worker in each language: {entries} log entries in {seconds:g} s.")
    return entries == 0
