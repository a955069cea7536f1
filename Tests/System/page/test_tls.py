"""With TLS, the browser chooses HTTP/2."""

import subprocess
from pathlib import Path

from playwright.sync_api import Browser, expect
from testbed.cluster import Cluster
from testbed.programs import Programs
from testbed.timings import STEADY_FLAGS

from .world import World


def test_the_page_works_over_http2(browser: Browser, tmp_path: Path) -> None:
    programs, authority = Programs.find(), tmp_path / "cluster.pem"
    subprocess.run([programs.raftctl, "cert", "new", authority], capture_output=True, check=True)
    flags = [f"--cluster-ca={authority}", "--http-cert=auto", "--peers=", *STEADY_FLAGS]
    with Cluster.on_free_ports(programs, tmp_path, flags, count=1, authorities=authority) as cluster:
        cluster.start()
        world, (node,) = World(cluster, browser), cluster.nodes
        try:
            # Chromium has no setting for a CA file.
            page = world.open(ignore_https_errors=True)
            expect(page.locator(".members tbody")).to_contain_text(node.cluster_address)
            with node.client(node.client_port, 30) as client:
                assert client.put("/v1/kv/greeting", b"hello").status == 201
            page.goto(f"{node.url}/ui#keys")
            page.get_by_role("button", name="greeting").click()
            expect(page.locator("main")).to_contain_text("hello")
            loads = page.evaluate("performance.getEntries().filter(e => e.nextHopProtocol).map(e => e.toJSON())")
            assert {load["nextHopProtocol"] for load in loads} == {"h2"}
            assert {"navigation", "fetch"} <= {load["initiatorType"] for load in loads}
            assert not world.complaints
        finally:
            world.close()
