"""A token with narrow permissions, on a cluster that requires tokens."""

import subprocess
from pathlib import Path

from playwright.sync_api import Browser, Page, expect
from testbed.cluster import Cluster
from testbed.node import Node
from testbed.programs import Programs
from testbed.timings import STEADY_FLAGS

from .transcripts import said
from .world import Filler, World


def create_token(node: Node, name: str, *scopes: str) -> str:
    command = [Programs.find().raftctl, "token", "create", name, *(f"--read={scope}" for scope in scopes)]
    command += [f"--endpoints={node.cluster_address}", f"--token-file={node.operator_token}"]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()


def sign_in(page: Page, token: str) -> None:
    page.get_by_label("Token").fill(token)
    page.keyboard.press("Enter")


def test_narrow_permissions_raise_no_alarm(browser: Browser, tmp_path: Path) -> None:
    with Cluster.on_free_ports(Programs.find(), tmp_path, ["--peers=", *STEADY_FLAGS], count=1) as cluster:
        cluster.start()
        world, (node,) = World(cluster, browser), cluster.nodes
        filler = Filler(node)
        filler.key("billing/plan", b"monthly", ttl=600)
        filler.write("POST", "/v3/lease/grant", {"ID": 7, "TTL": 7200})
        filler.write("POST", "/v3/kv/put", {"key": "YmlsbGluZy90b3RhbA==", "lease": 7})
        filler.key("secret", b"")
        filler.entries("invoice", 1)
        filler.heap("invoice-0", b"total")
        filler.messages("chat", said("hello"))
        narrow = create_token(node, "billing", "kv/billing/*", "sessions/invoice", "sessions/chat", "heaps/invoice-0")
        monitor = create_token(node, "monitor", "metrics")
        try:
            page = world.open("keys")
            sign_in(page, narrow)
            expect(page.locator("h1")).to_have_text("Connected to node1.")
            expect(page.locator("main td:first-child")).to_have_text(["billing/plan", "billing/total"])
            expect(page.locator("main td[data-label=TTL]")).to_have_text(["10 min", "2 h etcd lease"])
            expect(page.locator(".note")).to_be_hidden()
            page.goto(f"{node.url}/ui#log?session=invoice")
            page.get_by_role("link", name="invoice-0").click()
            expect(page.locator("pre")).to_have_text("total")
            with page.expect_response("**/chat/stream?*") as stream:
                page.goto(f"{node.url}/ui#log?session=chat")
            assert stream.value.ok
            page.get_by_role("link", name="Leases").click()
            expect(page.locator(".note.neutral")).to_contain_text("No access: ")
            page.get_by_role("link", name="Cluster").click()
            expect(page.locator(".note.neutral")).to_contain_text("--read metrics")
            expect(page.locator("header")).to_have_attribute("data-status", "connected")
            page.get_by_role("button", name="Use another token").click()
            sign_in(page, monitor)
            expect(page.locator(".members tbody")).to_have_count(1)
            world.allow_status(401)
            world.allow_status(403)
            assert not world.complaints
        finally:
            world.close()
