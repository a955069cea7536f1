"""A page that is opened after an incident shows what happened."""

import re
from collections.abc import Callable
from pathlib import Path
from statistics import median

import pytest
from playwright.sync_api import Browser, Page, expect
from testbed.cluster import Cluster
from testbed.programs import Programs
from testbed.support.nodes import roles
from testbed.support.secure import Authority
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually, wait_logged
from testbed.timings import PATIENT_FLAGS

from .incident import Incident, cause_incident, load, wait_samples
from .test_failures import shades
from .test_timeline import runs
from .test_tokens import sign_in
from .world import World


def assert_in_order(texts: list[str], wanted: list[str]) -> None:
    remaining = iter(texts)
    assert all(any(part in text for text in remaining) for part in wanted), f"{wanted} are not in {texts}"


def seconds_in(text: str) -> int:
    """The duration with which a text ends."""
    minutes, seconds = re.search(r"(?:(\d+) min )?(\d+) s$", text).groups("0")
    return 60 * int(minutes) + int(seconds)


def assert_failure_is_told(page: Page, incident: Incident) -> None:
    killed = incident.killed.node_id
    row = page.locator(".marks [data-kind=failed]")
    expect(row).to_contain_text([f"{killed}, the leader, stopped responding; back after"])
    expect(row).to_have_count(1)
    expect(page.locator(".plot .label[data-kind=failed]")).to_have_text(f"{killed} failed")
    expect(page.locator(".periods li")).to_contain_text(["No leader for", "No fault tolerance for"])
    # It returned after its restart, and before its first sample.
    killed_at, restarted_at = incident.outage
    members = incident.successor.get("/v1/cluster/timeline").json()["members"]
    sampled_at = next(member["samples"]["time"][0] for member in members if member["node_id"] == killed) / 1000
    assert restarted_at - killed_at - 1 <= seconds_in(row.text_content()) <= sampled_at - killed_at + 1

    start, end = (float(page.get_by_role("slider").first.get_attribute(f"aria-value{at}")) for at in ("min", "max"))
    middle = 100 * (1000 * (killed_at + restarted_at) / 2 - start) / (end - start)
    assert any(left < middle < right for _, left, right in shades(page))


def assert_total_is_level(page: Page, incident: Incident) -> None:
    """The total matches the clients' own count before and after the incident, so a slow machine lowers both."""
    plot = page.get_by_role("slider").first
    start, end = (float(plot.get_attribute(f"aria-value{at}")) / 1000 for at in ("min", "max"))
    top = float(plot.locator(".value").last.text_content())
    (line,) = runs(page, "total", "total")
    before, after = [], []
    for x, y in line:
        time = start + (end - start) * x / 100
        rate = sum(time - 5 < each <= time for each in incident.acknowledged) / 5
        if rate > 0 and time < incident.acknowledged[-1]:
            (before if time < incident.outage[0] else after).append(top * (1 - y / 100) / rate)
    assert median(before) == pytest.approx(1, abs=0.15), before
    assert median(after) == pytest.approx(1, abs=0.15), after
    assert max(before + after) < 1.5, (before, after)


@pytest.mark.parametrize("is_secure", [False, True], ids=["plain", "tls-and-tokens"])
def test_a_late_visitor_sees_the_incident(
    browser: Browser, programs: Programs, tmp_path: Path, is_secure: bool
) -> None:
    authority = Authority(programs.raftctl, tmp_path).file if is_secure else None
    flags = PATIENT_FLAGS + ([f"--cluster-ca={authority}", "--http-cert=auto"] if is_secure else [])
    with Cluster.on_free_ports(programs, tmp_path, flags, count=4, founders=3, authorities=authority) as cluster:
        cluster.poll_seconds = 0.1
        cluster.start(cluster.nodes[:3], timeout=60)
        monitor = is_secure and new_caller(require_tokens(cluster.wait_leader()), "monitor", read=["metrics"])
        incident = cause_incident(cluster)
        killed, removed, successor = (node.node_id for node in (incident.killed, incident.removed, incident.successor))
        world = World(cluster, browser)
        page = world.open(node=incident.successor, ignore_https_errors=True)
        with page.context:
            if monitor:
                sign_in(page, monitor.access.token)
            expect(page.locator(".members .unfold")).to_have_text(sorted([killed, successor, "node4"]))
            changes = ["added node4 at", "promoted node4 to a voter", f"removed {removed} from the cluster"]
            expect(page.locator(".marks")).to_contain_text(changes[-1])
            marks = [f"elected {successor} as", f"started {killed}", *changes]
            assert_in_order(page.locator(".marks li").all_text_contents(), marks)

            assert_failure_is_told(page, incident)
            assert_total_is_level(page, incident)
            expect(page.locator(".members tbody:has(.leader) .unfold")).to_have_text(successor)
            expect(page.locator(".events")).to_contain_text(f"{killed} is unreachable")
            expect(page.locator(".events")).not_to_contain_text("join")

            page.get_by_role("button", name="Show all").click()
            events = page.locator(".events td.message").all_text_contents()[::-1]
            assert_in_order(events, [f"{killed} is unreachable", f"{killed} is reachable again", *changes])

            # The chart has the load from before the election, and the line of the killed leader begins after it.
            writes = page.locator("[data-field=writes]")
            positions = writes.evaluate(
                "chart => [...chart.querySelectorAll('.mark')]"
                ".map(mark => [mark.dataset.kind, parseFloat(mark.firstChild.getAttribute('x1'))])"
            )
            positions.sort(key=lambda position: position[1])
            kinds = [kind for kind, _ in positions]
            assert_in_order(kinds, ["failed", "returned", "added"])
            assert_in_order(kinds, ["elected", "started", "added", "promoted", "removed"])
            restart = [x for kind, x in positions if kind == "started"][-2]
            election = max(x for kind, x in positions if kind == "elected" and x < restart)
            assert any(x < election and y < 100 for run in runs(page, "writes", successor) for x, y in run)
            assert election < restart < min(x for run in runs(page, "writes", killed) for x, _ in run)
            expect(writes.locator(".legend li").filter(has_text="node4")).to_have_text(re.compile(r"node4 [\d.]+$"))
        if is_secure:
            world.allow_status(401)
            # The page asks once for the queues, which this token may not read.
            world.allow_status(403)
        assert not world.complaints


@pytest.mark.parametrize("is_leader", [False, True], ids=["follower", "leader"])
def test_a_clean_stop_is_no_failure(browser: Browser, new_cluster: Callable[..., Cluster], is_leader: bool) -> None:
    cluster = new_cluster(*PATIENT_FLAGS)
    cluster.start()
    leader, (follower, observer) = roles(cluster)
    stopped = leader if is_leader else follower
    wait_samples(observer, 1)
    assert stopped.stop() == 0
    world = World(cluster, browser)
    page = world.open(node=observer)
    with page.context:
        row = page.locator(".marks [data-kind=stopped]")
        expect(row).to_have_text(re.compile(f"{stopped.node_id}.* shut down; not back after"))
        expect(page.locator(".periods")).to_contain_text(re.compile("No fault tolerance for .*, ongoing"))
        cluster.start([stopped])
        expect(row).to_contain_text("; back after")
        expect(page.locator(".periods")).not_to_contain_text("ongoing")
        expect(page.locator(".plot .label")).to_have_text(f"{stopped.node_id} shut down")
        expect(page.locator("[data-kind=failed]")).to_have_count(0)
    assert not world.complaints


def test_requests_fail_without_a_majority(browser: Browser, new_cluster: Callable[..., Cluster]) -> None:
    cluster = new_cluster()
    cluster.start()
    leader, (follower, survivor) = roles(cluster)
    world = World(cluster, browser)
    with load(cluster):
        wait_samples(survivor, 1)
        world.kill(leader, follower)
        wait_logged(survivor, "has no leader")
        page = world.open(node=survivor)
        with page.context:
            expect(page.locator(".periods")).to_contain_text(re.compile("No leader for [^N]*, ongoing"))
            expect(page.locator(".marks [data-kind=failed]").filter(has_text=leader.node_id)).to_contain_text(
                "not back"
            )
            eventually(
                "failed requests in the chart",
                lambda: any(y < 100 for run in runs(page, "failures", survivor.node_id) for _, y in run),
            )
    assert not world.complaints
