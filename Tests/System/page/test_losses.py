"""The page while members are lost."""

import re
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from playwright.sync_api import Browser, Page, expect
from testbed.cluster import Cluster
from testbed.node import Node
from testbed.support.callers import peer
from testbed.support.nodes import grow

from .world import World

POLL_MILLISECONDS = 2000


@contextmanager
def one_poll_after(page: Page) -> Iterator[None]:
    """Stops the clock of a healthy page during the body, then advances it by one polling interval."""
    page.clock.install()
    page.reload()
    expect(page.locator("h1")).to_contain_text("Healthy.")
    # The response arrives in real time.
    page.evaluate("AbortSignal.timeout = () => new AbortController().signal")
    page.clock.pause_at(time.time() + 600)
    yield
    page.clock.run_for(POLL_MILLISECONDS)


def wait_for_verdict(world: World, node: Node, pattern: str) -> None:
    world.cluster.wait_for(pattern, lambda: re.search(pattern, node.get("/v1/cluster").json()["verdict"]))


def test_killed_leader_is_named(world: World) -> None:
    leader = world.cluster.wait_leader()
    follower = next(node for node in world.cluster.nodes if node is not leader)
    named = f"DEGRADED.*{leader.node_id} is "
    with one_poll_after(page := world.open(node=follower)):
        leader.kill()
        world.cluster.wait_leader()
        wait_for_verdict(world, follower, named)
    expect(page.locator("h1")).to_contain_text(re.compile(named))
    page.clock.resume()
    expect(page.locator("#verdict code")).to_have_text(f"raftctl replace {leader.node_id}")
    row = page.locator(".members tbody").filter(has_text=leader.node_id)
    expect(row.locator("[data-label=Health]")).to_contain_text("unreachable")
    expect(row.locator("[data-label=Role]")).to_have_text("voter")


def test_keys_can_be_read_while_nobody_leads(world: World) -> None:
    survivor, *others = world.cluster.nodes
    with one_poll_after(page := world.open("keys", survivor)):
        world.kill(*others)
        wait_for_verdict(world, survivor, "no leader")
    expect(page.locator("h1")).to_contain_text("no leader")
    page.clock.resume()
    expect(page.locator("main")).to_contain_text(f"No leader. This data was read from {survivor.node_id}")
    page.get_by_role("link", name="config/").click()
    page.get_by_role("button", name="prompt").click()
    expect(page.locator("pre")).to_contain_text("Sei höflich")


def test_a_lost_majority_is_stated_once(world: World) -> None:
    survivor, *others = world.cluster.nodes
    world.kill(*others)
    wait_for_verdict(world, survivor, "no leader: node2 and node3 are unreachable")
    page = world.open(node=survivor)
    expect(page.locator("h1")).to_contain_text("no leader")
    assert page.locator("#verdict").inner_text().count("no leader") == 1
    page.get_by_text("Cause", exact=True).click()
    for _ in range(2):
        page.wait_for_event("requestfinished", lambda request: request.url.endswith("/v1/cluster"))
    expect(page.get_by_text("must come back")).to_be_visible()
    legend = page.locator("[data-field=writes] .legend")
    expect(legend).to_have_text(re.compile(r"node1 .*node2 no data.*node3 no data"))


def test_a_removed_node_says_so(browser: Browser, new_cluster: Callable[..., Cluster]) -> None:
    cluster = grow(new_cluster(count=2, joins=True))
    first, second = cluster.nodes
    assert peer(first).change("leave", node_id="node2").status == 200
    world = World(cluster, browser)
    page = world.open(node=second)
    with page.context:
        expect(page.locator("h1")).to_have_text("Removed: node2 is no longer a member. Use another node.")
        expect(page.locator("#verdict code")).to_have_text(f"raftctl join node2 {second.cluster_address}")
        row = page.locator(".members tbody").filter(has_text="node2")
        expect(row.locator("[data-label=Role]")).to_have_text("removed")
        expect(row).not_to_contain_text("Cluster address")
    assert not world.complaints


def test_node_itself_is_lost(world: World) -> None:
    node = world.cluster.nodes[0]
    with one_poll_after(page := world.open(node=node)):
        world.kill(node)
    expect(page.locator("h1")).to_contain_text(f"{node.node_id} is unreachable")
    page.clock.resume()
    expect(page.get_by_role("link", name="node2").first).to_have_attribute("href", f"{world.cluster.nodes[1].url}/ui")
    world.cluster.start([node])
    expect(page.locator("h1")).to_contain_text("Healthy.")


def test_leader_comes_back(world: World) -> None:
    """What is shown becomes the latest by itself."""
    survivor, *others = world.cluster.nodes
    world.kill(*others)
    wait_for_verdict(world, survivor, "no leader")
    page = world.open("keys", survivor)
    expect(page.locator(".note")).to_contain_text("No leader")
    world.cluster.start(others)
    expect(page.locator(".note")).to_be_hidden()
