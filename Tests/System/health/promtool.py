"""The alerts that the shipped rules raise for real scrapes."""

import json
import re
import subprocess
from dataclasses import dataclass
from itertools import cycle, islice

from testbed.programs import REPOSITORY

RULES = REPOSITORY / "deploy" / "prometheus" / "raftd.rules.yml"
INTERVAL_SECONDS = 15
REPLAYED_SECONDS = 1200
"""Longer than any alert waits."""
COUNTERS = ("_total", "_bucket", "_count", "_sum")


@dataclass(frozen=True)
class Scrape:
    time: float
    """In seconds."""
    values: dict[str, float]
    """By series, including `up`."""

    @classmethod
    def parse(cls, time, text):
        """`text` is None if the node did not respond."""
        lines = [line.rpartition(" ") for line in (text or "").splitlines() if line and not line.startswith("#")]
        return cls(time, {"up": int(text is not None)} | {series: float(value) for series, _, value in lines})


def fired_alerts(scrapes, folder, is_idle=False):
    """The name and severity of each alert that fires if the nodes continue as in `scrapes`, a list for each node ID.

    With `is_idle` there are no counters, as if no client sent requests."""
    used = set(re.findall(r"\w+", RULES.read_text()))
    series = []
    for node_id, own in scrapes.items():
        for key in sorted({key for scrape in own for key in scrape.values}):
            name, _, labels = key.removesuffix("}").partition("{")
            is_counter = name.endswith(COUNTERS)
            if name in used and not (is_counter and is_idle):
                values = _counter(own, key) if is_counter else _gauge(own, key)
                series.append({"series": f'{name}{{job="raftd",instance="{node_id}",{labels}}}', "values": values})
    fired = f'group by (alertname, severity) (last_over_time(ALERTS{{alertstate="firing"}}[{REPLAYED_SECONDS}s]))'
    query = {"expr": fired, "eval_time": f"{REPLAYED_SECONDS}s", "exp_samples": []}
    interval = f"{INTERVAL_SECONDS}s"
    test = {"interval": interval, "input_series": series, "promql_expr_test": [query]}
    file = folder / "replay.test.yml"
    file.write_text(json.dumps({"rule_files": [str(RULES)], "evaluation_interval": interval, "tests": [test]}))
    # promtool prints a result only if it is not the expected one.
    done = subprocess.run(["promtool", "test", "rules", file], capture_output=True, text=True)
    alerts = set(re.findall(r'\{alertname="(\w+)", severity="(\w+)"\}', done.stdout + done.stderr))
    assert alerts or done.returncode == 0, done.stdout + done.stderr
    return alerts


def _gauge(scrapes, key):
    """The scraped values, repeated."""
    values = (f"{scrape.values[key]:f}" if key in scrape.values else "stale" for scrape in scrapes)
    return " ".join(islice(cycle(values), REPLAYED_SECONDS // INTERVAL_SECONDS + 1))


def _counter(scrapes, key):
    """Rises at the scraped rate."""
    first, last = scrapes[0], scrapes[-1]
    start = first.values.get(key, 0)
    rate = max(0, last.values.get(key, 0) - start) / (last.time - first.time)
    return f"{start:f}+{rate * INTERVAL_SECONDS:f}x{REPLAYED_SECONDS // INTERVAL_SECONDS}"
