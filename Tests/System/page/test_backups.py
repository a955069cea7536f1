"""The line about backups in the cluster view."""

import re
import subprocess
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from playwright.sync_api import Page, expect
from testbed.programs import Programs

from .world import HOSTILE, PHONE, World

NONE = {"last": None, "interval": None, "overdue": False, "running": 0}


def last(location: str = "s3:bucket/raftd") -> dict[str, object]:
    time = datetime.now(UTC) - timedelta(hours=5, minutes=30)
    return {"time": f"{time:%Y-%m-%dT%H:%M:%S}Z", "revision": 12345, "size": 3 << 30, "location": location}


def open_with(world: World, fields: dict[str, object], **options: object) -> Page:
    """The page of a node whose `/v1/cluster` has these fields instead of its own `backups`."""
    node = world.cluster.nodes[0]
    report = {name: value for name, value in node.get("/v1/cluster").json().items() if name != "backups"}
    page = world.open(report=report | fields, **options)
    expect(page.locator(".members tbody")).to_have_count(3)
    return page


def test_a_real_backup_appears(world: World, tmp_path: Path) -> None:
    page = world.open()
    expect(page.locator("#backup")).to_have_text("No backup recorded.")
    file = tmp_path / "raftd.backup"
    endpoint = world.cluster.nodes[0].cluster_address
    subprocess.run([Programs.find().raftctl, "backup", file, "--endpoints", endpoint], check=True)
    expect(page.locator("#backup")).to_contain_text(str(file))


@pytest.mark.parametrize(
    ("fields", "ending"),
    [
        ({"interval": 3600}, "Scheduled every 1 h."),
        ({"interval": 5400, "overdue": True, "running": 1}, "Scheduled every 90 min. Overdue. 1 running."),
    ],
)
def test_last_backup_and_schedule(world: World, fields: dict[str, object], ending: str) -> None:
    page = open_with(world, {"backups": NONE | {"last": last()} | fields})
    expected = f"Last backup: 5 h ago, revision 12345, 3 GiB, in s3:bucket/raftd. {ending}"
    expect(page.locator("#backup")).to_have_text(expected)


def test_schedule_without_a_backup(world: World) -> None:
    page = open_with(world, {"backups": NONE | {"interval": 86400, "overdue": True}})
    expect(page.locator("#backup")).to_have_text("No backup recorded. Scheduled every 1 d. Overdue.")


@pytest.mark.parametrize(
    ("fields", "ending"),
    [
        ({}, "Restorable through 5 h ago."),
        ({"lagging": True}, "Restorable through 5 h ago. Lagging."),
        ({"restorable_through": None, "needs_backup": True}, "has started. It is waiting for a backup."),
    ],
)
def test_continuous_backup(world: World, fields: dict[str, object], ending: str) -> None:
    continuous = {"restorable_through": last()["time"], "needs_backup": False, "lagging": False} | fields
    page = open_with(world, {"backups": NONE | {"last": last(), "continuous": continuous}})
    expect(page.locator("#backup")).to_have_text(re.compile(f"{re.escape(ending)}$"))


def test_location_is_text_and_wraps(world: World) -> None:
    page = open_with(world, {"backups": NONE | {"last": last(HOSTILE + "x" * 200)}}, viewport=PHONE)
    expect(page.locator("#backup")).to_contain_text(r"<img src=x onerror=alert(1)>\u{202e}\u{7}xxx")
    expect(page.locator("img")).to_have_count(0)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
