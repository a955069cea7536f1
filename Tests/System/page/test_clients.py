"""The busiest clients on the Cluster tab."""

from axe_playwright_python.sync_playwright import Axe
from playwright.sync_api import Page, expect

from .test_safety import FIND_VIOLATIONS, VISIBLE
from .world import HOSTILE, PHONE, Filler, World

ROUTE = "**/v1/cluster/clients"


def client(token: str | None, address: str | None = None, **fields: object) -> dict:
    usual = {"requests": 6, "errors": 0, "seconds": 0.02, "routes": {"keys": 6}}
    return {"token": token, "address": address} | usual | fields


def open_with(world: World, *clients: dict, **options: object) -> Page:
    members = [{"node_id": "n1", "responded": True}, {"node_id": "n2", "responded": False}]
    page = world.open("leases", **options)
    page.route(ROUTE, lambda route: route.fulfill(json={"window": 60, "members": members, "clients": clients}))
    page.get_by_role("link", name="Cluster").click()
    return page


def test_requests_to_another_member_are_listed(world: World, filler: Filler) -> None:
    filler.write("PUT", "/v1/kv/busy", b"value")
    first = world.open().locator(".clients tbody").first
    expect(first.locator("[data-label=Client]")).to_have_text("127.0.0.1 no token")
    expect(first.locator("[data-label=Routes]")).to_contain_text("keys ")


def test_clients_are_named_by_token_or_address(world: World) -> None:
    busiest = client("billing", requests=1200, errors=3, seconds=4.2, routes={"sessions": 100, "keys": 1100})
    others = [client(None, "10.0.0.7"), *(client(f"t{number}") for number in range(4)), client(None)]
    page = open_with(world, busiest, *others)
    cells = ["billing", "1,200", "20", "3", "4.2 s", "keys 1,100, sessions 100"]
    expect(page.locator(".clients tbody").first.locator("td")).to_have_text(cells)
    names = page.locator(".clients [data-label=Client]")
    listed = ["billing", "10.0.0.7 no token", "t0", "t1", "t2"]
    expect(names).to_have_text(listed)
    expect(page.get_by_text("No data from n2.")).to_be_visible()
    page.get_by_role("button", name="Show all 7 rows").click()
    expect(names).to_have_text([*listed, "t3", "all others"])

    page.route(ROUTE, lambda route: route.abort())
    expect(page.locator("#clients .note")).to_have_text("Could not load: the node is unreachable")
    expect(names).to_have_count(0)


def test_names_are_text_and_fit_a_phone(world: World) -> None:
    clients = [client(HOSTILE, errors=1), client("x" * 128), client(None, ":".join(["fd12"] * 8))]
    page = open_with(world, *clients, viewport=PHONE, reduced_motion="reduce")
    expect(page.locator(".clients [data-label=Client]").first).to_have_text(VISIBLE)
    expect(page.locator("img")).to_have_count(0)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
    page.evaluate(Axe().axe_script)
    assert not page.evaluate(FIND_VIOLATIONS)
