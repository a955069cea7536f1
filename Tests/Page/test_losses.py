"""The page while members are lost."""

import re
import time

from playwright.sync_api import expect
from world import World

TOLD_MILLISECONDS = 3000


def test_killed_leader_is_named(world: World) -> None:
    leader = world.cluster.wait_leader()
    page = world.open(node=next(node for node in world.cluster.nodes if node is not leader))
    expect(page.locator("h1")).to_contain_text("Healthy.")
    leader.kill()
    named = re.compile(f"DEGRADED.*{leader.node_id} is ")
    expect(page.locator("h1")).to_contain_text(named, timeout=TOLD_MILLISECONDS)
    expect(page.locator("#verdict code")).to_have_text(f"raftctl replace {leader.node_id}")
    expect(page.locator(".members tbody").filter(has_text=leader.node_id)).to_contain_text("unreachable")


def test_keys_can_be_read_while_nobody_leads(world: World) -> None:
    survivor, *others = world.cluster.nodes
    page = world.open("keys", survivor)
    expect(page.locator("h1")).to_contain_text("Healthy.")
    world.kill(*others)
    expect(page.locator("h1")).to_contain_text("no leader", timeout=TOLD_MILLISECONDS)
    expect(page.locator("main")).to_contain_text(f"No leader. This data was read from {survivor.node_id}")
    page.get_by_role("link", name="config/").click()
    page.get_by_role("button", name="prompt").click()
    expect(page.locator("pre")).to_contain_text("Sei höflich")


def test_node_itself_is_lost(world: World) -> None:
    node = world.cluster.nodes[0]
    page = world.open(node=node)
    expect(page.locator("h1")).to_contain_text("Healthy.")
    world.kill(node)
    expect(page.locator("h1")).to_contain_text(f"{node.node_id} is unreachable", timeout=TOLD_MILLISECONDS)
    expect(page.get_by_role("link", name="node2").first).to_have_attribute("href", f"{world.cluster.nodes[1].url}/ui")
    world.cluster.start([node])
    expect(page.locator("h1")).to_contain_text("Healthy.", timeout=10 * TOLD_MILLISECONDS)


def test_leader_comes_back(world: World) -> None:
    """What is shown becomes the latest by itself."""
    survivor, *others = world.cluster.nodes
    world.kill(*others)
    time.sleep(1)
    page = world.open("keys", survivor)
    expect(page.locator(".note")).to_contain_text("No leader")
    world.cluster.start(others)
    expect(page.locator(".note")).to_be_hidden(timeout=10 * TOLD_MILLISECONDS)
