"""The tables of metrics.

They are read from the Swift sources, because a node reports some only as a leader or with TLS. A running node's
/metrics checks that reading.
"""

import re
from dataclasses import dataclass

from .failure import SourceMismatch
from .markdown import blocks, codes, prose, table
from .swift import SwiftSources

SECTIONS = {
    "Health": r"raftd_health_",
    "Consensus": r"raftd_(raft|peer)_",
    "Log, snapshots and disk": r"raftd_(log|snapshots?|disk)_",
    "State": r"raftd_state_",
    "Heap contents": r"raftd_contents_",
    "Backups": r"raftd_backup_",
    "Client requests": r"raftd_(http|client)_",
    "etcd API and history": r"raftd_(etcd|history)_",
    "Node and process": r"",
}
"""A metric belongs to the first section whose pattern matches the start of its name."""

START = re.compile(r'\badd\( ?"((?:raftd|process)_\w+)", ')
TYPE_AND_HELP = re.compile(r'(?:"(counter|gauge)", )?"([^"\\]*)",')


@dataclass(frozen=True)
class Metric:
    name: str
    type: str
    help: str
    label: str
    values: list[str]
    """Those of the label, if they are literals."""


def metrics_in(sources: SwiftSources) -> list[Metric]:
    """In the order of the sources, since a help text may refer to the one before."""
    text = " ".join(" ".join(text for text in sources.files.values() if "MetricsDocument" in text).split())
    metrics = []
    for start in START.finditer(text):
        name = start[1]
        head = TYPE_AND_HELP.match(text, start.end())
        if not head:
            raise SourceMismatch(
                f"the help text of `{name}` is not a plain literal: see scripts/lib/reference/metrics.py"
            )
        rest = _rest_of_call(text, head.end())
        label = re.search(r'\b(?:by|labels): "(\w+)', rest)
        # The overload for histograms has no type argument, and only histograms use it with a name in seconds.
        is_histogram = name.endswith("_seconds") and re.fullmatch(r" [\w.]+\.(all|histogram)", rest)
        kind = head[1] or ("histogram" if is_histogram else "counter" if name.endswith("_total") else "gauge")
        metrics.append(Metric(name, kind, head[2], label[1] if label else "", re.findall(r'\("(\w+)", ', rest)))
    return metrics


def _rest_of_call(text: str, start: int) -> str:
    depth = 1
    for parenthesis in re.compile(r"[()]").finditer(text, start):
        depth += 1 if parenthesis[0] == "(" else -1
        if depth == 0:
            return text[start : parenthesis.start()]
    return text[start:]


def metric_sections(sources: SwiftSources, exposition: str) -> str:
    """`exposition` is a response of /metrics."""
    metrics = metrics_in(sources)
    types = {metric.name: metric.type for metric in metrics}
    for name, kind in re.findall(r"(?m)^# TYPE (\w+) (\w+)$", exposition):
        if types.get(name) != kind:
            raise SourceMismatch(
                f"/metrics has the {kind} `{name}`, which was not found in the Swift sources: "
                "rebuild raftd, or update scripts/lib/reference/metrics.py"
            )
    rows: dict[str, list[list[str]]] = {title: [] for title in SECTIONS}
    for metric in metrics:
        title = next(title for title, pattern in SECTIONS.items() if re.match(pattern, metric.name))
        label = ": ".join(filter(None, [metric.label and f"`{metric.label}`", codes(metric.values)]))
        rows[title].append([f"`{metric.name}`", metric.type, label, prose(metric.help)])
    head = ["Metric", "Type", "Label", "Description"]
    return blocks(*(blocks(f"## {title}", table(head, rows[title])) for title in SECTIONS if rows[title]))
