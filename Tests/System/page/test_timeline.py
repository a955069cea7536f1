"""The charts, with timelines that the tests supply."""

import re

import pytest
from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import Page, expect

from .test_safety import FIND_VIOLATIONS, VISIBLE
from .world import HOSTILE, PHONE, World

ROUTE = "**/v1/cluster/timeline"
START = 1_700_000_000_000 - 20_000
"""22:13:00 UTC"""
END = 100


def samples(seconds: list[int] | range, **columns: list) -> dict:
    """Each sample has as many writes as seconds have passed since START."""
    usual = {"reads": 0, "request_p99": None, "sync_p99": 0.002, "lag": 0, "cpu": 0.25, "memory": 1 << 25}
    constants = {name: [value] * len(seconds) for name, value in (usual | {"connections": 3}).items()}
    return {"time": [START + 1000 * second for second in seconds], "writes": list(seconds)} | constants | columns


def mark(second: int, kind: str, member: str) -> dict:
    time = START + 1000 * second
    return {"id": f"{kind}-{member}", "time": time, "kind": kind, "member": member, "message": f"{kind} {member}"}


def timeline(members: dict[str, dict | None], *marks: dict, end: int = END) -> dict:
    rows = [{"node_id": name, "samples": columns} for name, columns in members.items()]
    document = {"time": START + 1000 * end, "interval": 5000, "members": rows, "marks": list(marks)}
    return document | {"total": {"time": [], "writes": []}, "periods": []}


def open_with(world: World, document: dict, **options: object) -> Page:
    page = world.open("leases", **options)
    page.route(ROUTE, lambda route: route.fulfill(json=document))
    page.get_by_role("link", name="Cluster").click()
    expect(page.locator("[data-field=writes] .legend")).to_be_visible()
    return page


def runs(page: Page, field: str, member: str) -> list[list[tuple[float, ...]]]:
    """The connected parts of a member's line. The points are percentages of the plot, from its top left corner."""
    line = page.locator(f"[data-field={field}] [data-member={member}]")
    paths = line.evaluate("line => [...line.children].map(path => path.getAttribute('d')).join('')")
    parts = [re.findall(r"([\d.]+) ([\d.]+)", part) for part in paths.split("M")[1:]]
    return sorted([tuple(map(float, point)) for point in part] for part in parts)


def spans(page: Page, field: str, member: str) -> list[tuple[float, float]]:
    return [(run[0][0], run[-1][0]) for run in runs(page, field, member)]


@pytest.mark.ci
def test_missing_samples_are_gaps(world: World) -> None:
    stalled = samples([0, 5, 10, 60, 65, 100], request_p99=[0.001, None, 0.001, 0.002, 0.002, None])
    stepped = samples([50, 55, 60, 20, 25])
    page = open_with(world, timeline({"a": samples(range(0, 101, 5)), "b": stalled, "c": None, "d": stepped}))
    assert runs(page, "writes", "a") == [[(second, 100 - second) for second in range(0, 101, 5)]]
    assert spans(page, "writes", "b") == [(0, 10), (60, 65), (100, 100)]
    assert spans(page, "request_p99", "b") == [(0, 0), (10, 10), (60, 65)]
    assert spans(page, "writes", "c") == []
    assert spans(page, "writes", "d") == [(20, 25), (50, 60)]
    expect(page.locator("[data-field=writes] .legend li")).to_have_text(["a 100", "b 100", "c no data", "d no data"])
    first = ["total no data", "a no data", "a 100", "a 0", "a none", "a 2 ms", "a 0", "a 25 %", "a 32 MiB", "a 3"]
    expect(page.locator(".legend li:first-child:visible")).to_have_text(first)
    expect(page.locator("[data-field=writes] .time")).to_have_text(["22:13:00", "22:13:30", "22:14:00", "22:14:30"])
    lines = page.locator("[data-field=writes] [data-member] > :first-child")
    assert len(set(lines.evaluate_all("lines => lines.map(line => getComputedStyle(line).strokeDasharray)"))) == 4


def test_values_by_mouse_keyboard_and_touch(world: World) -> None:
    page = open_with(world, timeline({"a": samples(range(0, 101, 5))}, mark(50, "elected", "a")), has_touch=True)
    plot = page.get_by_role("slider", name="Client writes per second")
    value = page.locator("[data-field=writes] .legend")
    width = plot.bounding_box()["width"]
    plot.hover(position={"x": width / 2, "y": 10})
    expect(value).to_have_text("a 50")
    expect(page.locator("figcaption").last).to_contain_text("a elected, 22:13:")
    page.mouse.move(0, 0)
    expect(value).to_have_text("a 100")

    for key, shown in [("ArrowLeft", 95), ("PageDown", 35), ("ArrowRight", 40), ("End", 100), ("Home", 0)]:
        plot.press(key)
        expect(value).to_have_text(f"a {shown}")
    with page.expect_response(ROUTE):
        expect(plot).to_have_attribute("aria-valuetext", "22:13:00, a 0")
    page.keyboard.press("ArrowRight")
    expect(value).to_have_text("a 5")

    plot.tap(position={"x": width / 4, "y": 10})
    expect(value).to_have_text("a 25")


def test_an_open_page_keeps_what_a_member_has_lost(world: World) -> None:
    document = timeline({"a": samples(range(0, 31, 5)), "b": samples([25, 30])}, mark(10, "added", "b"), end=30)
    page = open_with(world, document)
    document |= timeline({"a": samples(range(35, 101, 5)), "b": None}, mark(90, "added", "b"), mark(95, "elected", "a"))
    expect(page.locator(".marks li")).to_contain_text(["22:13:10 added b", "22:14:35 elected a"])
    assert spans(page, "writes", "a") == [(0, 30), (35, 100)]
    assert spans(page, "writes", "b") == [(25, 30)]


def test_a_full_hour_fits_a_phone_and_can_be_narrowed(world: World) -> None:
    members = {f"a-member-with-a-long-name-{number}": samples(range(0, 3600, 5)) for number in range(6)}
    marks = [mark(-1, "added", "old"), *(mark(100 * number, "elected", f"n{number}") for number in range(35))]
    document = timeline(members | {HOSTILE: None}, *marks, mark(3590, "removed", HOSTILE), end=3600)
    page = open_with(world, document, viewport=PHONE, reduced_motion="reduce")
    expect(page.locator("[data-field=writes] .mark")).to_have_count(36)
    expect(page.locator(".marks li[data-kind]").last).to_contain_text(f"removed {VISIBLE}")
    expect(page.locator(".legend li").last).to_have_text(f"{VISIBLE} no data")
    expect(page.locator("img")).to_have_count(0)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
    page.locator(".members .unfold").first.click()
    page.evaluate(Axe().axe_script)
    assert not page.evaluate(FIND_VIOLATIONS)
    page.get_by_role("button", name="5 min", exact=True).click()
    expect(page.locator("[data-field=writes] .mark")).to_have_count(3)
    expect(page.locator("[data-field=writes] .time").first).to_have_text("23:08")


def test_the_rest_works_without_a_timeline(world: World) -> None:
    page = world.open("leases")
    page.route(ROUTE, lambda route: route.fulfill(status=500, json={}))
    page.get_by_role("link", name="Cluster").click()
    expect(page.locator("#timeline .note")).to_contain_text("Could not load")
    expect(page.locator("h1")).to_contain_text("Healthy.")
    expect(page.locator(".members tbody")).to_have_count(3)
    page.unroute(ROUTE)
    expect(page.locator("[data-field=writes] .legend")).to_be_visible()
    expect(page.locator("#timeline .note")).to_be_hidden()
    world.allow_status(500)


def test_only_the_cluster_tab_reads_the_timeline(world: World) -> None:
    page = open_with(world, timeline({"a": None}))
    page.get_by_role("link", name="Leases").click()
    expect(page.locator("main")).to_contain_text("task-0")
    requests = []
    page.on("request", lambda request: requests.append(request.url))
    for _ in range(4):
        page.wait_for_event("request", lambda request: request.url.endswith("/v1/cluster"))
    assert not [url for url in requests if url.endswith("/timeline")]
