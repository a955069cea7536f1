"""The report of scripts/loadtest fits its window, with every section and with large numbers."""

from dataclasses import replace

import pytest
from load_test import report
from load_test.changes import Change, Resize
from load_test.failover import Kill
from load_test.results import Results
from load_test.steps import Step, Trace
from load_test.workload import Workload
from playwright.sync_api import Browser

FAULTS = """() => {
  const faults = [];
  const box = (element) => element.getBoundingClientRect();
  for (const element of document.querySelectorAll("body *")) {
    const isOutside = box(element).left < 0 || box(element).right > innerWidth;
    const overflows = element instanceof HTMLElement && element.scrollWidth > element.clientWidth + 1;
    if (isOutside || overflows) faults.push(`does not fit: ${element.outerHTML.slice(0, 100)}`);
  }
  const labels = [...document.querySelectorAll("svg text")]
    .filter((label) => getComputedStyle(label).display !== "none");
  for (const [index, label] of labels.entries()) {
    const a = box(label);
    if (Math.min(a.height, a.width * 2) < 12) faults.push(`too small: ${label.textContent}`);
    for (const other of labels.slice(index + 1)) {
      const b = box(other);
      const overlaps = a.left < b.right && b.left < a.right && a.top < b.bottom - 2 && b.top < a.bottom - 2;
      if (overlaps) faults.push(`${label.textContent} overlaps ${other.textContent}`);
    }
  }
  return faults;
}"""


def step(rate: int) -> Step:
    """Six seconds at a cluster that serves 200,000 operations per second."""
    achieved = min(rate, 200_000)
    nodes = ["node1", "node2", "node3", "node4", "node5"]
    result = {"rate": rate, "connections": 64, "seconds": 6, "acknowledged": 6 * achieved, "stopped": None}
    result["operations"] = {"per_second": achieved, "p50_ms": rate / 100, "p99_ms": rate / 20}
    result |= {"errors": {"503 no_leader": rate}, "retries": {}, "loaded": nodes, "checked": nodes}
    result |= {"timeline": [achieved // 10] * 60, "backlog": [(rate - achieved) * tenth // 10 for tenth in range(60)]}
    result |= {"longest_gap_ms": 3000, "longest_gap_at_ms": 2000}
    interval = {"latencies_ns": [[12_345_670_000, 1]], "failed": 12_345, "retried": 123_456}
    return Step(result, Trace(0, [], [interval] * 60))


def full_results(first_rate: int, steps: int) -> Results:
    endpoints = ",".join(f"https://raftd-{number}.raftd.production.svc.cluster.local:7001" for number in range(3))
    results = Results(endpoints, 64, 256, 6, Workload("sessions", sessions=1000), 5000)
    results.steps = [step(first_rate << doublings) for doublings in range(steps)]
    results.failover = step(64_000)
    results.kill = Kill("node1", 2000, 5900, 2000, 3000)
    changes = [("join", "node4", False), ("join", "node5", False), ("leave", "node2", False), ("leave", "node1", True)]
    results.resize = Resize(
        step(64_000),
        [Change(*change, 1_200_000_000 * at, 1_250_000_000 * at) for at, change in enumerate(changes, 1)],
    )
    results.problems = [f"Delete them: raftctl bench --cleanup --count 0 --endpoints {endpoints}"]
    return results


@pytest.mark.parametrize(("first_rate", "steps"), [(500, 11), (3173, 7)])
@pytest.mark.parametrize("width", [400, 810, 1280])
def test_nothing_scrolls_sideways_shrinks_or_overlaps(
    browser: Browser, width: int, first_rate: int, steps: int
) -> None:
    with browser.new_context(viewport={"width": width, "height": 800}) as context:
        page = context.new_page()
        page.set_content(report.page(full_results(first_rate, steps)))
        assert page.get_by_role("img").count() == 5
        assert page.evaluate(FAULTS) == []


@pytest.mark.parametrize("width", [400, 810, 1280])
def test_crowded_events_and_long_errors_of_a_running_cluster_fit(browser: Browser, width: int, random) -> None:
    results = full_results(500, 0)
    results.failover = results.resize = None
    for number in range(6):
        kinds = random.choices(["added", "promoted", "removed", "elected", "failed"], k=number * 3)
        marks = [{"kind": kind, "id": f"{number}-{place}"} for place, kind in enumerate(kinds)]
        for mark in marks:
            member = random.choice(["n1", "node4", "raftd-production-12"])
            mark |= {"at_ms": random.uniform(0, 6000), "member": member, "message": f"added {results.endpoints}"}
        failure = {"at_ms": 10, "until_ms": 5000, "count": 1_234_567, "node": "raftd-production-12"}
        failure |= {"kind": "504 outcome_unknown", "cause": f"there is no leader among {results.endpoints}"}
        history = {"p99s_ms": [None, *[2.5] * 59], "failures": [failure], "marks": marks, "marks_error": None}
        trace = Trace(results.started_at_ns + number * 40 * 10**9, history=history)
        results.steps.append(replace(step(500 << number), trace=trace))
    with browser.new_context(viewport={"width": width, "height": 800}) as context:
        page = context.new_page()
        page.set_content(report.page(results))
        assert page.get_by_role("img").count() == 4
        assert (page.locator("text.flag:visible").count() > 0) == (width > 800)
        assert page.evaluate(FAULTS) == []
