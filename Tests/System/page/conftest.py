"""The cluster and the browser that all tests share."""

import os
import shutil
from pathlib import Path

import pytest
from playwright.sync_api import expect, sync_playwright
from testbed import instant_fsync
from testbed.cluster import Cluster
from testbed.node import Site
from testbed.programs import Programs

from .world import HANG_MILLISECONDS, Filler, World, fill

RARE_ELECTIONS = ["--election-timeout-min=2000", "--election-timeout-max=3000"]
expect.set_options(timeout=HANG_MILLISECONDS)


def pytest_addoption(parser):
    parser.addoption("--keys", type=int, default=20_000, help="keys under one prefix")
    parser.addoption("--tour", type=Path, help="an absolute path for the screenshots of tour.py")


@pytest.fixture(scope="package")
def cluster(tmp_path_factory):
    folder = tmp_path_factory.mktemp("nodes")
    site = Site(launcher=("env", f"LD_PRELOAD={instant_fsync.library(folder)}"))
    with Cluster.on_free_ports(Programs.find(), folder, RARE_ELECTIONS, sites=[site] * 3) as cluster:
        cluster.start()
        fill(cluster.nodes[0])
        yield cluster


@pytest.fixture(scope="package")
def browser():
    # Chromium's sandbox does not work for root.
    flags = ["--no-sandbox"] if os.geteuid() == 0 else []
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=shutil.which("chromium"), args=flags)


@pytest.fixture
def world(cluster, browser):
    """Fails the test if a page did what none may do."""
    world = World(cluster, browser)
    yield world
    complaints = list(world.complaints)
    world.close()
    assert not complaints


@pytest.fixture
def filler(world: World) -> Filler:
    return Filler(world.cluster.nodes[1])
