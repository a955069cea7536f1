"""The rate of one worker, and the time from adding a job to its start, beside other queues."""

import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

from testbed import databases
from testbed.figures import markdown_head, markdown_row, median, percentile
from testbed.packages import ENVIRONMENTS, pins

from benchmarks.jobs.trial import LANGUAGES, SCRIPT, Contender, Load, nats_queue, raftd_nodes
from benchmarks.rounds import interleave

ADVANTAGE = 2
"""The least rate of raftd, as a multiple of the best peer's."""
GROUPS = {"nats": "queue-peers", "bullmq": "queue-peers", "arq": "arq"}
"""The dependency group of each peer."""
SETTINGS = {"nats": [1, 4, 8, 16], "arq": [1, 10]}
"""The batches of NATS, and the polling intervals of arq in ms. The first of each has the least delay."""
SHARES = {"nats": 2, "bullmq": 5, "arq": 5}
"""A peer's backlog is divided by this, so that all runs take about as long."""


def environment(group: str) -> Path:
    """Returns its interpreter."""
    folder = ENVIRONMENTS / group
    uv = [sys.executable, "-m", "uv", "--quiet"]
    subprocess.run([*uv, "venv", "--allow-existing", "--python", sys.executable, str(folder)], check=True)
    subprocess.run([*uv, "pip", "install", "--compile-bytecode", "--python", str(folder), *pins(group)], check=True)
    return folder / "bin" / "python"


@contextmanager
def contenders(binaries: dict[str, Path]) -> Iterator[dict[str, Contender]]:
    """Those of raftd by language, and the peers by system."""
    pythons = {system: environment(group) for system, group in GROUPS.items()}
    with (
        raftd_nodes(binaries["raftd"]) as nodes,
        nats_queue(binaries["nats"]) as nats,
        databases.redis(binaries["redis"]) as redis,
    ):
        urls = {"nats": nats, "bullmq": redis, "arq": redis}
        peers = {system: Contender([pythons[system], SCRIPT], [url]) for system, url in urls.items()}
        yield {language: Contender.of_raftd(nodes, language) for language in LANGUAGES} | peers


def loads_of(name: str, load: Load) -> list[Load]:
    """One for each setting of the contender."""
    return [replace(load, system=name, setting=each) for each in SETTINGS.get(name, [0])] if name in GROUPS else [load]


def title(name: str, load: Load) -> str:
    titles = {"nats": "NATS, batches of {}", "bullmq": "BullMQ", "arq": "arq, polling every {} ms"}
    return titles.get(name, f"raftd, {name}").format(load.setting)


def rate(systems: dict[str, Contender], drain: Load, rounds: int, record: dict[str, Any]) -> bool:
    """The first round tries each setting of a peer, and the others use its best."""
    loads = {}
    for name in systems:
        jobs, warm_up = [max(1, count // SHARES.get(name, 1)) for count in (drain.jobs, drain.warm_up)]
        loads[name] = loads_of(name, Load(jobs, warm_up, backlog=jobs + warm_up))
    runs: dict[str, list[int]] = {}
    for _, name in interleave(list(systems), rounds):
        rates = {load: round(systems[name].measure(load)["rate"]) for load in loads[name]}
        for load, value in rates.items():
            runs.setdefault(title(name, load), []).append(value)
        loads[name] = [max(rates, key=rates.__getitem__)]
    record["rate"] = runs
    medians = {name: median(runs[title(name, load)]) for name, [load] in loads.items()}
    best = max(medians[peer] for peer in GROUPS)
    print(markdown_head("Jobs a second", "", "median", "to the best peer", "rounds"))
    for name, values in runs.items():
        print(markdown_row(name, f"{median(values):,}", f"{median(values) / best:.2f}", " ".join(map(str, values))))
    return all(medians[language] >= ADVANTAGE * best for language in LANGUAGES)


def delay(systems: dict[str, Contender], trickle: Load, rounds: int, record: dict[str, Any]) -> None:
    loads = {name: loads_of(name, trickle)[0] for name in systems}
    samples: dict[str, list[float]] = {name: [] for name in systems}
    for _, name in interleave(list(systems), rounds):
        samples[name] += systems[name].measure(loads[name])["delays_ms"]
    record["delay_ms"] = {
        title(name, loads[name]): {"median": median(each), "p99": percentile(each, 0.99)}
        for name, each in samples.items()
    }
    print(markdown_head(f"From adding to starting, {rounds * trickle.jobs} jobs", "", "median ms", "p99 ms"))
    for name, figures in record["delay_ms"].items():
        print(markdown_row(name, *(f"{each:.2f}" for each in figures.values())))
