"""The screenshots in the documentation: `pytest Tests/System/page/pictures.py` takes them."""

import threading

from playwright.sync_api import Page, expect
from testbed.programs import REPOSITORY

from .transcripts import CLAUDE, FORMATTED, claude_entry
from .world import Filler, World

FOLDER = REPOSITORY / "docs" / "images"
MAXIMUM_BYTES = 200_000
CHARTED_MILLISECONDS = 40_000
LOSS_MILLISECONDS = 6_000


def test_conversation(world: World) -> None:
    more = [claude_entry("user", "Do I need an umbrella?"), claude_entry("assistant", FORMATTED)]
    filler = Filler(world.cluster.nodes[0])
    filler.messages("travel/oslo", *CLAUDE, *more, set={"title": "Packing for Oslo"}, ttl=30 * 86400)
    page = world.open("log?session=travel/oslo", viewport={"width": 1200, "height": 1090})
    page.get_by_text("Tool call get_weather").click()
    expect(page.locator("details pre")).to_be_visible()
    expect(page.locator("h1")).to_contain_text("Healthy")
    save(page, "conversation")


def test_degraded(world: World) -> None:
    """Charts need some time and some writes to be worth a look."""
    is_over = threading.Event()
    writer = threading.Thread(target=write, args=(world, is_over))
    writer.start()
    try:
        page = world.open()
        page.wait_for_timeout(CHARTED_MILLISECONDS)
        # A follower, so that the writer needs no retries.
        leader = world.cluster.wait_leader()
        world.kill([node for node in world.cluster.nodes if node is not leader][-1])
        expect(page.locator("h1")).to_contain_text("DEGRADED")
        page.wait_for_timeout(LOSS_MILLISECONDS)
        save(page, "degraded")
    finally:
        is_over.set()
        writer.join()


def write(world: World, is_over: threading.Event) -> None:
    """A few writes a second, sometimes more."""
    filler = Filler(world.cluster.nodes[0])
    number = 0
    while not is_over.wait(0.01 + 0.04 * (number % 200 > 120)):
        filler.key("counter", str(number).encode())
        number += 1


def save(page: Page, name: str) -> None:
    path = FOLDER / f"ui-{name}.png"
    page.mouse.move(0, 0)
    page.screenshot(path=path)
    if path.stat().st_size > MAXIMUM_BYTES:
        raise SystemExit(f"{path} has {path.stat().st_size} bytes, more than {MAXIMUM_BYTES}")
    print(f"took {path.relative_to(REPOSITORY)}", flush=True)
