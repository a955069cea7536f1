"""Leases and keys count down to their expiry."""

import re

from playwright.sync_api import expect

from .world import Filler, World

EXPIRES_IN = "main td[data-label='Expires in']"
# Without a match for the whole TTL, and with room for a slow machine.
BELOW_50_MINUTES = re.compile(r"^4\d min \d+ s$")


def test_keys_and_leases_count_down_on_a_follower(world: World) -> None:
    leader = world.cluster.wait_leader()
    follower = next(node for node in world.cluster.nodes if node is not leader)
    filler = Filler(leader)
    token = filler.lease("expiry", "worker", ttl=3000)
    try:
        for key in ("attached", "detached"):
            filler.write("PUT", f"/v1/kv/expiry/{key}?lease=expiry;{token}", b"")
        filler.key("expiry/detached", b"")
        filler.key("expiry/own", b"", ttl=3000)
        page = world.open("keys?prefix=expiry/", follower)
        expect(page.locator("main td[data-label=TTL]")).to_have_text(["50 min lease expiry", "", "50 min"])
        expect(page.locator(EXPIRES_IN)).to_have_text([BELOW_50_MINUTES, "", BELOW_50_MINUTES])
        page.locator("main tbody").get_by_role("link", name="expiry").click()
        expect(page.locator(EXPIRES_IN)).to_have_text([BELOW_50_MINUTES])
        expect(page.locator(EXPIRES_IN)).not_to_have_text(page.locator(EXPIRES_IN).inner_text())
    finally:
        world.close()
        filler.write("DELETE", f"/v1/leases/expiry?token={token}", b"")


def test_an_unknown_time_is_not_guessed(world: World) -> None:
    lease = world.cluster.nodes[0].get("/v1/leases/task-0").json()
    page = world.open("leases?prefix=none")
    page.route(re.compile(r"remaining=true"), lambda route: route.fulfill(json=lease | {"expires_in": None}))
    page.get_by_label("Lease prefix").fill("task-0")
    expect(page.locator(EXPIRES_IN)).to_have_text(["unknown"])


def test_etcd_leases_are_listed(world: World) -> None:
    Filler(world.cluster.nodes[0]).write("POST", "/v3/lease/grant", {"ID": 0x7ABC_0000_0000_0001, "TTL": 3000})
    page = world.open("leases")
    page.get_by_role("button", name="etcd").click()
    page.get_by_label("Lease ID prefix").fill("7ABC")
    expect(page.locator("main td")).to_have_text(["7abc000000000001", BELOW_50_MINUTES, "50 min"])
