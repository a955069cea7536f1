"""Many keys under one prefix, such as a million of them."""

import pytest
from playwright.sync_api import expect

from .world import MANY, World, fill_many

MAXIMUM_LOADS = 20
CPU_SECONDS = 0.3
DOCUMENT_BYTES = 220_000
DATA_BYTES = 40_000
WATCH_FOR_ROWS = """
window.rowsPainted = new Promise((resolve) => new MutationObserver((_, observer) => {
  if (!document.querySelector("main tbody")) return;
  observer.disconnect();
  requestAnimationFrame(() => setTimeout(() => resolve(performance.now())));
}).observe(document, { childList: true, subtree: true }));
"""


def load(world: World, prefix: str) -> tuple[float, float]:
    """The time from the address to the rows on the screen, and the CPU time of the page's main thread."""
    page = world.open()
    page.add_init_script(WATCH_FOR_ROWS)
    page.goto("about:blank")
    requests, received = [], []
    tools = page.context.new_cdp_session(page)
    tools.send("Network.enable")
    tools.send("Performance.enable", {"timeDomain": "threadTicks"})
    tools.on("Network.requestWillBeSent", lambda event: requests.append((event["requestId"], event["request"]["url"])))
    tools.on("Network.dataReceived", lambda event: received.append((event["requestId"], event["dataLength"])))
    page.goto(f"{world.cluster.nodes[0].url}/ui#keys?prefix={prefix}")
    elapsed = page.evaluate("window.rowsPainted")
    metrics = {metric["name"]: metric["value"] for metric in tools.send("Performance.getMetrics")["metrics"]}
    expect(page.locator("main tbody")).to_have_count(100)
    # The health status counts once, since the number of polls depends on the machine's load.
    repeated = [request for request, url in requests if "/v1/cluster" in url][1:]
    document = [request for request, url in requests if "/ui" in url]
    assert 0 < sum(size for request, size in received if request in document) <= DOCUMENT_BYTES
    assert 0 < sum(size for request, size in received if request not in document + repeated) <= DATA_BYTES
    page.context.close()
    return elapsed, metrics["TaskDuration"]


def test_many_keys_take_no_time(world: World, pytestconfig: pytest.Config) -> None:
    """Compared with a prefix of 150 keys. The quickest load of each counts, since other processes slow the rest."""
    fill_many(world.cluster.nodes[0], pytestconfig.getoption("keys"))
    few, many = [], []
    for count in range(1, MAXIMUM_LOADS + 1):
        few.append(load(world, "agents/"))
        many.append(load(world, MANY))
        ratio = min(many)[0] / min(few)[0]
        cpu_seconds = min(seconds for _, seconds in many)
        if count >= 3 and ratio < 2 and cpu_seconds < CPU_SECONDS:
            return
    pytest.fail(f"{ratio:.1f} times as long as few keys, and {cpu_seconds:.2f} s of CPU time")
