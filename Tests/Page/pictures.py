"""The pictures of the page in the documentation: `scripts/prove/page pictures.py` takes them."""

import threading
from pathlib import Path

from playwright.sync_api import Page, expect
from testbed.programs import REPOSITORY
from world import PHONE, Filler, World

FOLDER = REPOSITORY / "docs" / "images"
MAXIMUM_BYTES = 200_000
CHARTED_MILLISECONDS = 40_000
LOSS_MILLISECONDS = 6_000


def test_take_pictures(world: World) -> None:
    """Charts need some time and some writes to be worth a look."""
    _, second, third = world.cluster.nodes
    is_over = threading.Event()
    writer = threading.Thread(target=write, args=(world, is_over))
    writer.start()
    try:
        desktop, phone = world.open(), world.open(viewport=PHONE)
        desktop.wait_for_timeout(CHARTED_MILLISECONDS)
        save(desktop, "healthy")
        unfold(world.open("forks?session=alpha"), "beta #4", "forks")
        unfold(world.open("keys?prefix=config/", color_scheme="dark"), "model", "dark")
    finally:
        is_over.set()
        writer.join()
    third.kill()
    for page, name in [(desktop, "degraded"), (phone, "phone")]:
        expect(page.locator("h1")).to_contain_text("DEGRADED")
        page.wait_for_timeout(LOSS_MILLISECONDS)
        save(page, name)
    second.kill()
    expect(desktop.locator("h1")).to_contain_text("CRITICAL")
    desktop.wait_for_timeout(LOSS_MILLISECONDS)
    save(desktop, "no-leader")


def unfold(page: Page, button: str, name: str) -> None:
    page.get_by_role("button", name=button).click()
    expect(page.locator("pre")).to_be_visible()
    expect(page.locator("h1")).to_contain_text("Healthy")
    save(page, name)


def write(world: World, is_over: threading.Event) -> None:
    """A few writes a second, sometimes more."""
    filler = Filler(world.cluster.nodes[0])
    number = 0
    while not is_over.wait(0.01 + 0.04 * (number % 200 > 120)):
        filler.key("counter", str(number).encode())
        number += 1


def save(page: Page, name: str) -> Path:
    path = FOLDER / f"ui-{name}.png"
    page.mouse.move(0, 0)
    page.screenshot(path=path)
    if path.stat().st_size > MAXIMUM_BYTES:
        raise SystemExit(f"{path} has {path.stat().st_size} bytes, more than {MAXIMUM_BYTES}")
    print(f"took {path.relative_to(REPOSITORY)}", flush=True)
    return path
