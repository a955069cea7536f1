"""The screenshots in the documentation: `pytest Tests/System/page/pictures.py` takes them."""

from collections.abc import Callable

from playwright.sync_api import Browser, Page, expect
from testbed.cluster import Cluster
from testbed.programs import REPOSITORY

from .incident import cause_incident, load, wait_samples
from .transcripts import CLAUDE, FORMATTED, claude_entry
from .world import Filler, World

FOLDER = REPOSITORY / "docs" / "images"
MAXIMUM_BYTES = 200_000


def test_conversation(world: World) -> None:
    more = [claude_entry("user", "Do I need an umbrella?"), claude_entry("assistant", FORMATTED)]
    filler = Filler(world.cluster.nodes[0])
    filler.messages("travel/oslo", *CLAUDE, *more, set={"title": "Packing for Oslo"}, ttl=30 * 86400)
    page = world.open("log?session=travel/oslo", viewport={"width": 1200, "height": 1090})
    page.get_by_text("Tool call get_weather").click()
    expect(page.locator("details pre")).to_be_visible()
    expect(page.locator("h1")).to_contain_text("Healthy")
    save(page, "conversation")


def test_incident(browser: Browser, new_cluster: Callable[..., Cluster]) -> None:
    """After the crash of the leader and two changes of members, a follower is shut down."""
    cluster = new_cluster(count=4, founders=3)
    cluster.start(cluster.nodes[:3])
    incident = cause_incident(cluster, samples=5)
    with load(cluster):
        incident.joined.stop()
        wait_samples(incident.successor, 4)
        page = World(cluster, browser).open(node=incident.successor, viewport={"width": 1280, "height": 985})
        expect(page.locator("h1")).to_contain_text("DEGRADED")
        expect(page.locator(".legend").first).to_be_visible()
        save(page, "degraded")


def save(page: Page, name: str) -> None:
    path = FOLDER / f"ui-{name}.png"
    page.mouse.move(0, 0)
    page.screenshot(path=path)
    if path.stat().st_size > MAXIMUM_BYTES:
        raise SystemExit(f"{path} has {path.stat().st_size} bytes, more than {MAXIMUM_BYTES}")
    print(f"took {path.relative_to(REPOSITORY)}", flush=True)
