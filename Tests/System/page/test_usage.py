"""What fills the store."""

import re

from playwright.sync_api import expect

from .transcripts import said
from .world import HOSTILE, Filler, World


def test_the_largest_prefix_leads_to_its_largest_log(world: World) -> None:
    filler = Filler(world.cluster.nodes[0])
    for name, kibibytes in [("ann:one", 20), ("bob:small", 100), ("bob:tall", 300), (f"{HOSTILE}/one", 1)]:
        filler.messages(f"tenants/{name}", said("x" * (1024 * kibibytes - 200)))
    page = world.open("usage?prefix=tenants/")
    sessions = page.get_by_role("region", name="Sessions")
    rows = sessions.locator("table").first.locator("tbody")
    expect(rows).to_contain_text(["tenants/bob:", "tenants/ann:", "tenants/<img"])
    expect(rows.first.locator("td")).to_have_text(["tenants/bob:", "2", "400 KiB", ""])
    rows.first.get_by_role("link").click()
    expect(sessions.get_by_role("link")).to_have_text(["tenants/bob:tall", "tenants/bob:small"])
    filler.write("DELETE", "/v1/sessions/tenants%2Fbob:small", b"")
    page.get_by_role("button", name="Refresh").click()
    expect(rows).to_have_count(1)
    rows.get_by_role("link").click()
    expect(page.locator(".facts")).to_contain_text("300 KiB")
    page.get_by_role("link", name="tenants/").click()
    expect(page.locator("td[data-label=Size]")).to_have_text([re.compile(r"^\d+ B$"), "20 KiB", "300 KiB"])
