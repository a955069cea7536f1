"""LangGraph threads, as the Python client stores them."""

import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from playwright.sync_api import expect
from testbed.cluster import Cluster
from testbed.history import check_out
from testbed.node import Node
from testbed.programs import REPOSITORY, Programs
from testbed.timings import STEADY_FLAGS

from .transcripts import QUESTION
from .world import Filler, World

LAYOUTS = ["keys", "logs", "migrated"]


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Cluster]:
    """A node of its own, since a large thread leaves heaps, and another test measures those of the shared cluster."""
    with Cluster.on_free_ports(Programs.find(), tmp_path, ["--peers=", *STEADY_FLAGS], count=1) as cluster:
        cluster.start()
        yield cluster


def write_threads(node: Node, layout: str) -> None:
    command = [sys.executable, "-Bm", f"{__package__}.langgraph_threads", node.url, layout]
    with TemporaryDirectory() as folder:
        checkout = REPOSITORY if layout == "logs" else check_out("0.10", Path(folder))
        environment = os.environ | {"PYTHONPATH": str(checkout / "clients/python/src")}
        subprocess.run(command, cwd=REPOSITORY / "Tests", env=environment, check=True)


@pytest.mark.parametrize(
    "layout", ["mixed", *(pytest.param(each, marks=pytest.mark.nightly(job="frameworks")) for each in LAYOUTS)]
)
def test_threads_are_listed_read_and_searched(world: World, layout: str) -> None:
    filler = Filler(world.cluster.nodes[0])
    write_threads(world.cluster.nodes[0], layout)
    filler.key("langgraph/checkpoints/encrypted//ce~", b'{"format":"msgpack+aes","run":null}\n\xff')
    page = world.open("sessions")
    page.get_by_role("button", name="LangGraph threads").click()
    expect(page.locator("td.title")).to_have_text(["José/trip:1", "encrypted", "large"])
    expect(page.locator("td.preview")).to_contain_text([QUESTION, "decode the format msgpack+aes", "word word"])
    expect(page.locator("td[data-label=Messages]")).to_have_text(["4", "", "60"])
    page.get_by_label("Thread prefix").fill("José/trip:")
    expect(page.locator("td.title")).to_have_count(1)
    page.get_by_role("link", name="José/trip:1").click()
    expect(page.locator(".speaker")).to_have_text(["user", "assistant", "tool", "assistant"])
    expect(page.locator(".turn summary")).to_contain_text(['call get_weather {"city"', "result get_weather rain"])
    page.get_by_text("State numbers").click()
    expect(page.locator(".state pre")).to_have_text('[ -1, -200, 70000, 0.5, "9223372036854775809", true, null ]')
    page.get_by_role("link", name="All threads").click()
    page.get_by_label("Search conversations").fill("needle")
    page.keyboard.press("Enter")
    expect(page.locator("main")).to_contain_text("Found in 1 of 2 threads.")
    expect(page.locator(".note")).to_contain_text("skipped, such as encrypted")
    page.get_by_role("link", name="large").click()
    expect(page.locator(".turn")).to_have_count(50)
    page.get_by_role("button", name="Show earlier").click()
    expect(page.locator(".turn")).to_have_count(60)
    filler.write("DELETE", f"/v1/{'kv' if layout in ('keys', 'mixed') else 'sessions'}?prefix=langgraph/", b"")
    expect(page.locator(".note")).to_contain_text("the thread has no checkpoint")
