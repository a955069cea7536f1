"""How the Cluster tab shows failures, with responses that the tests supply."""

from datetime import UTC, datetime, timedelta
from random import Random

import pytest
from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import Page, expect

from .test_safety import FIND_VIOLATIONS, VISIBLE
from .test_timeline import END, START, mark, open_with, samples, spans, timeline
from .world import HOSTILE, PHONE, World

SECONDS = range(0, END + 1, 5)


def period(kind: str, start: float, end: float | None) -> dict:
    return {"kind": kind, "start": START + 1000 * start, "end": None if end is None else START + 1000 * end}


def additions(seconds: list[int] | range, *periods: dict) -> dict:
    """A timeline's periods, and a constant total."""
    total = {"time": [START + 1000 * second for second in seconds], "writes": [60] * len(seconds)}
    return {"total": total, "periods": list(periods)}


def shades(page: Page, field: str = "total") -> list[tuple[str, float, float]]:
    """In the order of drawing, each with its start and end in percent of the plot."""
    read = "all => all.map(each => ['class', 'x', 'width'].map(name => each.getAttribute(name)))"
    found = page.locator(f"[data-field={field}] .plot rect").evaluate_all(read)
    return [(kind, float(x[:-1]), float(x[:-1]) + float(width[:-1])) for kind, x, width in found]


@pytest.mark.ci
def test_outages_have_their_durations_and_shades(world: World) -> None:
    members = {"new": samples(SECONDS, failures=[2.5] * len(SECONDS)), "old": samples(SECONDS)}
    marks = [mark(10, "failed", "new"), mark(22, "returned", "new"), mark(70, "stopped", "old")]
    marks += [mark(75, "removed", "old"), mark(80, "returned", "earlier"), mark(90, "failed", "node3")]
    periods = [period("no_leader", 10, 10.25), period("no_fault_tolerance", 10, 22)]
    report = world.cluster.nodes[0].get("/v1/cluster").json()
    report["members"][2]["role"] = "silent"
    document = timeline(members, *marks) | additions(SECONDS, *periods, period("no_fault_tolerance", 90, None))
    page = open_with(world, document, report=report)
    expect(page.locator(".marks li")).to_have_text(
        [
            "✕ 22:13:10 failed new; back after 12 s",
            "▽ 22:14:10 stopped old; removed after 5 s",
            "■ 22:14:15 removed old",
            "○ 22:14:20 returned earlier",
            "✕ 22:14:30 failed node3; not back after 10 s",
        ]
    )
    legend = ["No leader for 250 ms", "No fault tolerance for 22 s in 2 periods, ongoing"]
    expect(page.locator(".periods li")).to_have_text(legend)
    expected = [("no_fault_tolerance", 10, 22), ("no_fault_tolerance", 90, 100), ("no_leader", 10, 10.25)]
    assert shades(page) == shades(page, "memory") == expected
    expect(page.locator(".plot .label")).to_have_text(["new failed", "node3 failed", "old shut down"])
    expect(page.locator("figure").first.locator(".legend")).to_have_text("total 60")
    expect(page.locator("[data-field=failures] .legend li")).to_have_text(["new 2.5", "old no data"])
    plot = page.get_by_role("slider").first
    for key in ("Home", "ArrowRight", "ArrowRight", "ArrowRight"):
        plot.press(key)
    expect(plot).to_have_attribute("aria-valuetext", "No fault tolerance for 12 s, 22:13:15, total 60")


def test_an_outage_covers_the_loss_of_fault_tolerance(world: World) -> None:
    periods = [period("no_fault_tolerance", 10, None), period("outage", 15, None)]
    page = open_with(world, timeline({"a": samples(SECONDS)}) | additions(SECONDS, *periods))
    legend = ["Outage for 1 min 25 s, ongoing", "No fault tolerance for 1 min 30 s, ongoing"]
    expect(page.locator(".periods li")).to_have_text(legend)
    assert shades(page) == [("no_fault_tolerance", 10, 100), ("outage", 15, 100)]
    plot = page.get_by_role("slider").first
    for key in ("Home", "PageUp"):
        plot.press(key)
    expect(plot).to_have_attribute("aria-valuetext", f"{legend[0]}, 22:14:00, total 60")


def test_a_response_replaces_the_observations_that_it_covers(world: World) -> None:
    marks = [mark(5, "stopped", "a"), mark(39, "failed", "b"), mark(55, "failed", "c")]
    periods = [period("no_leader", 5, 8), period("no_fault_tolerance", 39, None), period("no_leader", 55, None)]
    document = timeline({"a": samples(range(0, 61, 5))}, *marks, end=60) | additions(range(0, 61, 5), *periods)
    page = open_with(world, document)
    expect(page.locator(".marks li")).to_have_count(3)

    later = [*range(40, 71, 5), 95, 100]
    marks = [mark(38, "failed", "b") | {"id": "other"}, mark(70, "returned", "b")]
    document |= timeline({"a": samples(later)}, *marks) | additions(later, period("no_fault_tolerance", 40, 70))
    story = ["▽ 22:13:05 stopped a", "✕ 22:13:38 failed b; back after 32 s"]
    expect(page.locator(".marks li")).to_have_text(story)
    assert shades(page) == [("no_fault_tolerance", 39, 70), ("no_leader", 5, 8)]
    assert spans(page, "total", "total") == [(0, 70), (95, 100)]


def test_a_failure_stays_listed_among_many_marks_on_a_phone(world: World) -> None:
    hour = range(0, 3601, 5)
    marks = [mark(100 * number, "elected", f"n{number}") for number in range(1, 35)]
    marks += [mark(0, "failed", HOSTILE), mark(3600, "stopped", "a-member-with-a-long-name")]
    periods = [period("no_fault_tolerance", 0, 3450), period("no_leader", 9, 9.1)]
    document = timeline({"a": samples(hour)}, *marks, end=3600) | additions(hour, *periods)
    page = open_with(world, document, viewport=PHONE, reduced_motion="reduce")
    expect(page.locator(".marks li").first).to_contain_text(f"failed {VISIBLE}")
    expect(page.locator(".marks li").last).to_have_text("24 more in the charts")
    expect(page.locator("img")).to_have_count(0)
    for label in page.locator(".plot .label").all():
        box = label.bounding_box()
        assert 0 <= box["x"] <= PHONE["width"] - box["width"]
    page.evaluate(Axe().axe_script)
    for scheme in ("light", "dark"):
        page.emulate_media(color_scheme=scheme)
        assert not page.evaluate(FIND_VIOLATIONS)
    page.get_by_role("button", name="5 min", exact=True).click()
    expect(page.locator(".periods")).to_have_text("No fault tolerance for 57 min 30 s")
    assert shades(page) == [("no_fault_tolerance", 0, 50)]


def test_important_events_displace_routine_and_old_ones(world: World, random: Random) -> None:
    important = [
        {"level": "error", "message": "n2 has no leader."},
        {"level": "warning", "message": "n1 is unreachable."},
        {"level": "info", "message": "n1 is reachable again"},
        {"level": "info", "message": "removed n3 from the cluster", "id": "removed-3"},
    ]
    slow = [{"level": "warning", "message": f"an fsync took {number} ms."} for number in range(500, 510)]
    routine = [{"level": "info", "message": f"sending the snapshot of index {number} to n4"} for number in range(20)]
    recent = random.sample(important + slow + routine, k=34)
    now = datetime.now(UTC)
    events = [event | {"time": now - timedelta(seconds=place)} for place, event in enumerate(recent)]
    events.append({"level": "error", "message": "n3 has no leader.", "time": now - timedelta(days=1)})
    report = world.cluster.nodes[0].get("/v1/cluster").json()
    report["events"] = [event | {"node_id": "n2", "time": event["time"].isoformat()} for event in events]
    important.append(next(event for event in recent if event in slow))
    messages = world.open(report=report).locator(".events td.message")
    expect(messages).to_have_count(5)
    expect(messages).to_contain_text([event["message"] for event in recent if event in important])


def test_each_member_shows_its_health(world: World) -> None:
    report = world.cluster.nodes[0].get("/v1/cluster").json()
    usual = report["members"][0] | {"role": "follower"}
    members = {
        "n1": ({"role": "leader"}, "✓ healthy"),
        "n2": ({}, "✓ healthy"),
        "n2.b": ({}, "▲ degraded"),
        "n3": ({}, "▲ critical"),
        "n4": ({"role": "silent", "silent_for": 7.5}, "✕ unreachable for 7 s"),
        "n5": ({"role": "silent", "silent_for": None}, "✕ unreachable, never seen"),
        "n6": ({"role": "starting"}, "▲ not ready"),
    }
    report["leader_id"] = "n1"
    report["members"] = [usual | fields | {"node_id": name} for name, (fields, _) in members.items()]
    report["troubles"] = [
        {"status": "critical", "members": ["n3"], "message": "two nodes are running as n3.", "cure": ""},
        {
            "status": "degraded",
            "members": ["n2.b"],
            "message": "n2.b reaches other members, but not the leader n1, so it fails.",
            "cure": "",
        },
    ]
    page = world.open(report=report)
    health = page.locator("td[data-label=Health]")
    expect(health).to_have_text([text for _, text in members.values()])
    expect(page.locator(".members tbody:has(.leader) .unfold")).to_have_text("n1")
    report["leader_id"] = None
    expect(health.first).to_have_text("▲ no leader")
    expect(page.locator(".leader")).to_have_count(0)
    page.route("**/v1/cluster", lambda route: route.abort())
    expect(health).to_have_text(["unknown"] * len(members))
