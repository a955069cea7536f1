"""A page that is opened after an incident shows what happened."""

import re
from pathlib import Path

import pytest
from playwright.sync_api import Browser, expect
from testbed.cluster import Cluster
from testbed.programs import Programs
from testbed.support.secure import Authority
from testbed.support.tokens import new_caller, require_tokens
from testbed.timings import PATIENT_FLAGS

from .incident import cause_incident
from .test_timeline import runs
from .test_tokens import sign_in
from .world import World


def assert_in_order(texts: list[str], wanted: list[str]) -> None:
    remaining = iter(texts)
    assert all(any(part in text for text in remaining) for part in wanted), f"{wanted} are not in {texts}"


@pytest.mark.parametrize("is_secure", [False, True], ids=["plain", "tls-and-tokens"])
def test_a_late_visitor_sees_the_incident(
    browser: Browser, programs: Programs, tmp_path: Path, is_secure: bool
) -> None:
    authority = Authority(programs.raftctl, tmp_path).file if is_secure else None
    flags = PATIENT_FLAGS + ([f"--cluster-ca={authority}", "--http-cert=auto"] if is_secure else [])
    with Cluster.on_free_ports(programs, tmp_path, flags, count=4, founders=3, authorities=authority) as cluster:
        cluster.poll_seconds = 0.1
        cluster.start(cluster.nodes[:3], timeout=60)
        cluster.wait_upgraded()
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

            page.get_by_role("button", name="Show all").click()
            events = page.locator(".events td.message").all_text_contents()[::-1]
            assert_in_order(events, [f"{killed} is unreachable", f"{killed} is reachable again", *changes])

            # The chart has the load from before the election, and the line of the killed leader begins after it.
            writes = page.locator("[data-field=writes]")
            positions = writes.evaluate(
                "chart => [...chart.querySelectorAll('.mark')]"
                ".map(mark => [mark.dataset.kind, parseFloat(mark.firstChild.getAttribute('x1'))])"
            )
            assert [x for _, x in positions] == sorted(x for _, x in positions)
            assert_in_order([kind for kind, _ in positions], ["elected", "started", "added", "promoted", "removed"])
            restart = [x for kind, x in positions if kind == "started"][-2]
            election = max(x for kind, x in positions if kind == "elected" and x < restart)
            assert any(x < election and y < 100 for run in runs(page, "writes", successor) for x, y in run)
            assert election < restart < min(x for run in runs(page, "writes", killed) for x, _ in run)
            expect(writes.locator(".legend li").filter(has_text="node4")).to_have_text(re.compile(r"node4 0$"))
        if is_secure:
            world.allow_status(401)
        assert not world.complaints
