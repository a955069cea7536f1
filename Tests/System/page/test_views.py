"""What should be seen is seen, while all members are well."""

import pytest
from playwright.sync_api import expect

from .world import DESKTOP, LONG_NUMBER, PHONE, Filler, World


@pytest.mark.ci
def test_verdict_and_members(world: World) -> None:
    page = world.open()
    expect(page.locator("h1")).to_contain_text("Healthy.")
    world.cluster.wait_for(
        "the page to show the node's health status",
        lambda: page.locator("h1").text_content() == world.cluster.nodes[0].get("/v1/cluster").json()["verdict"],
    )
    rows = page.locator(".members tbody")
    expect(rows).to_have_count(3)
    for node in world.cluster.nodes:
        row = rows.filter(has_text=node.node_id)
        expect(row.get_by_text(node.cluster_address)).to_be_hidden()
        row.get_by_role("button").click()
        expect(row.get_by_text(node.cluster_address)).to_be_visible()
        expect(row.get_by_role("link")).to_contain_text(f":{node.client_port}")
        expect(row.get_by_role("button")).to_be_focused()
        expect(row.locator("[data-label=Term]")).to_have_text(str(world.cluster.term))
    expect(rows.filter(has_text="leader")).to_have_count(1)
    expect(page.locator("figure")).to_have_count(10)
    expect(page.locator("[data-field=writes] .legend li")).to_contain_text(["node1", "node2", "node3"])
    expect(page).to_have_title("Healthy – raftd")


def test_events_are_folded_until_all_are_requested(world: World) -> None:
    report = world.cluster.nodes[0].get("/v1/cluster").json()
    report["events"] = [
        {"time": f"2026-12-24T18:00:{59 - place}Z", "node_id": f"n{place % 3}", "level": "info", "message": message}
        for place, message in enumerate("ababacdefg")
    ]
    page = world.open(report=report)
    expect(page.locator(".members th")).to_contain_text(["Fsync p99", "State size"])
    messages = page.locator(".events td.message")
    expect(messages).to_have_text(["a \u00d73", "b \u00d72", "c", "d", "e"])
    expect(page.locator(".events tbody").first).to_contain_text("18:00:59 first 12-24 18:00:55n0, n1, n2")
    expect(page.locator(".events tbody").last.get_by_role("cell").first).to_have_text("12-24 18:00:52")
    page.get_by_role("button", name="Show all 10 events").click()
    expect(messages).to_have_text(list("ababacdefg"))
    page.get_by_role("button", name="Show fewer").click()
    expect(messages).to_have_count(5)


def test_members_show_the_size_of_their_contents(world: World) -> None:
    node = world.cluster.nodes[0]
    stored = max(member["contents_size"] for member in node.get("/v1/cluster").json()["members"])
    added = (300 << 10) - stored
    with node.client(node.client_port, 30) as client:
        assert client.put("/v1/heaps/shown", bytes(added)).status == 201
        rows = world.open().locator(".members tbody")
        expect(rows.filter(has_text="300 KiB")).to_have_count(3)
        client.request("DELETE", "/v1/heaps/shown")
    expect(rows.filter(has_text=f"{round(added / 1024)} KiB garbage")).to_have_count(3)

    report = node.get("/v1/cluster").json()
    report["members"][0] |= {"sessions_resident": 200 << 10, "sessions_archived": 500 << 20}
    del report["members"][1]["sessions_archived"]
    logs = world.open(report=report).locator("[data-label='Session logs']")
    expect(logs).to_have_text(["200 KiB resident, 500 MiB archived"])


def test_members_show_their_indexes_votes_and_progress(world: World) -> None:
    report = world.cluster.nodes[0].get("/v1/cluster").json()
    usual = report["members"][0] | {"commit_index": 2000, "last_applied": 1990, "promoting": False}
    lost = dict.fromkeys(usual) | {"role": "silent", "address": "10.0.0.1:7001", "silent_for": 7.5}
    learner = usual | {"role": "learner", "votes": False, "commit_index": 600, "last_applied": 500}
    roles = {
        "leader": usual | {"role": "leader"},
        "voter": lost | {"votes": True},
        "learner": lost | {"votes": False},
        "learner, 25 % of the log applied": learner,
        "learner, joining, 25 % of the log applied, 3 MiB of contents missing": learner
        | {"promoting": True, "contents_missing": 3 << 20},
    }
    report["members"] = [member | {"node_id": f"node{number}"} for number, member in enumerate(roles.values())]
    page = world.open(report=report)
    expect(page.locator("td[data-label=Role]")).to_have_text(list(roles))
    expect(page.locator("td[data-label='Commit index']")).to_have_text(["2,000", "", "", "600", "600"])
    expect(page.locator("td[data-label='Applied index']")).to_have_text(["1,990", "", "", "500", "500"])


def test_members_show_their_round_trip_and_backlog(world: World) -> None:
    followers = world.open().locator(".members tbody").filter(has_text="follower")
    expect(followers.locator("[data-label='Round trip']")).to_contain_text([" ms"] * 2)
    expect(followers.locator("[data-label=Backlog]")).to_contain_text(["B"] * 2)

    report = world.cluster.nodes[0].get("/v1/cluster").json()
    report["members"][0] |= {"round_trip": 0.062, "backlog": 3 << 20}
    report["members"][1] |= {"round_trip": None, "backlog": None}
    del report["members"][2]["round_trip"], report["members"][2]["backlog"]
    page = world.open(report=report)
    expect(page.locator("[data-label='Round trip']")).to_have_text(["62 ms"])
    expect(page.locator("[data-label=Backlog]")).to_have_text(["3 MiB"])


@pytest.mark.parametrize("viewport", [DESKTOP, PHONE], ids=["desktop", "phone"])
def test_members_fit_without_scrolling(world: World, viewport: dict[str, int]) -> None:
    report = world.cluster.nodes[0].get("/v1/cluster").json()
    for member in report["members"]:
        member |= {"round_trip": 0.162, "backlog": 300 << 20, "lag": 12_345, "state_size": 300 << 20}
        member |= {"address": "192.168.100.101:7000", "contents_size": 300 << 20, "contents_garbage": 20 << 20}
    page = world.open(report=report, viewport=viewport)
    expect(page.locator("[data-label=Backlog]")).to_have_text(["300 MiB"] * 3)
    for button in page.locator(".members .unfold").all():
        button.click()
    assert page.locator(".wide").evaluate("wide => wide.scrollWidth - wide.clientWidth") == 0


@pytest.mark.ci
def test_one_level_of_keys_at_a_time(world: World) -> None:
    page = world.open("keys")
    rows = page.locator("main tbody")
    expect(rows.filter(has_text="agents/")).to_have_count(1)
    page.get_by_role("link", name="agents/").click()
    expect(rows).to_have_count(100)
    page.get_by_role("button", name="Show more").click()
    expect(rows).to_have_count(151)
    page.get_by_role("link", name="worker-007/").click()
    expect(rows).to_have_count(1)
    page.get_by_role("link", name="All keys").click()
    expect(rows.filter(has_text="config/")).to_have_count(1)


def test_search_from_the_keyboard(world: World) -> None:
    page = world.open("keys")
    expect(page.locator("main tbody").first).to_be_visible()
    page.keyboard.press("/")
    page.keyboard.type("agents/worker-01")
    expect(page.locator("main tbody")).to_have_count(10)
    expect(page.locator("#sought")).to_be_focused()


def test_values(world: World) -> None:
    page = world.open("keys?prefix=config/")
    for name, shown in [
        ("model", f'"seed": {LONG_NUMBER},\n'),
        ("prompt", "Sei höflich. 日本語も。\nSecond line."),
        ("weights", "00010  10 11 12"),
    ]:
        button = page.get_by_role("button", name=name)
        button.click()
        expect(page.locator("pre")).to_contain_text(shown, use_inner_text=True)
        # `expect` ignores differences in white space.
        assert shown in page.locator("pre").inner_text()
        button.click()


def test_large_values_are_shown_in_part(world: World) -> None:
    page = world.open("keys?prefix=config/")
    page.get_by_role("button", name="large").click()
    expect(page.locator("main")).to_contain_text("First 64 KiB of 1 MiB")
    assert len(page.locator("pre").text_content()) == 65536
    with page.expect_download() as download:
        page.get_by_role("button", name="Download").click()
    assert download.value.path().stat().st_size == 1 << 20


def test_changes_appear_and_leave_the_rest_alone(world: World) -> None:
    page = world.open("keys?prefix=news/")
    expect(page.locator("main")).to_contain_text("No matching keys.")
    filler = Filler(world.cluster.nodes[1])
    filler.key("news/b", b"second")
    page.get_by_role("button", name="b").click()
    expect(page.locator("pre")).to_have_text("second")
    filler.key("news/a", b"first")
    expect(page.locator("main tbody")).to_have_count(2)
    expect(page.locator("pre")).to_have_text("second")
    filler.key("news/b", b"another")
    expect(page.locator("pre")).to_have_text("another")


@pytest.mark.ci
def test_session_logs(world: World) -> None:
    page = world.open("sessions")
    page.get_by_role("link", name="long", exact=True).click()
    rows = page.locator("main tbody")
    expect(rows).to_have_count(50)
    expect(rows.first).to_contain_text("#119")
    page.get_by_role("button", name="Show more").click()
    expect(rows).to_have_count(100)
    page.get_by_role("button", name="#119").click()
    expect(page.locator("pre")).to_have_text("step(119)")
    page.get_by_label("Search entries").fill("step(7)")
    expect(rows).to_have_count(1)


def test_forks(world: World) -> None:
    page = world.open("sessions")
    page.get_by_role("link", name="beta after #3").click()
    rows = page.locator("main tbody")
    # Each entry stands there once, however many sessions share it: 7 of alpha, 3 of beta, 2 of gamma, 2 of delta.
    expect(rows).to_have_count(14)
    expect(page.locator(".gutter circle")).to_have_count(14)
    expect(page.locator(".gutter path")).to_have_count(3)
    expect(rows.filter(has_text="epsilon")).to_contain_text("gamma #5")
    expect(rows.last).to_contain_text("alpha #0")


def test_leases(world: World) -> None:
    page = world.open("leases")
    expect(page.locator("main tbody").filter(has_text="task-2")).to_contain_text("worker-2")
    expect(page.locator("main tbody").first.get_by_role("cell").last).to_have_text("1 h")
    expect(page.locator("main tbody")).to_have_count(4)


def test_keys_show_their_ttl(world: World) -> None:
    filler = Filler(world.cluster.nodes[0])
    filler.write("POST", "/v3/lease/grant", {"ID": 77, "TTL": 7200})
    filler.write("POST", "/v3/kv/put", {"key": "dHRsL2V0Y2Q=", "lease": 77})
    filler.write("POST", "/v3/kv/put", {"key": "dHRsL/8="})
    filler.key("ttl/first", b"", ttl=600)
    # More leases than one response holds lie between two keys of the level.
    filler.keys([f"ttl/folder/{number}" for number in range(120)], ttl=900)
    filler.key("ttl/last", b"", ttl=300.5)
    filler.key("ttl/rewritten", b"", ttl=600)
    filler.key("ttl/rewritten", b"")
    page = world.open("keys?prefix=ttl/")
    names = ["etcd", "first", "folder/", "last", "rewritten", "dHRsL/8= (Base64)"]
    expect(page.locator("main td:first-child")).to_have_text(names)
    expect(page.locator("main td[data-label=TTL]")).to_have_text(["2 h etcd lease", "10 min", "", "300.5 s", "", ""])


def test_members_link_to_their_advertised_addresses(world: World) -> None:
    links = {
        "raftd.example:80": "http://raftd.example/ui",
        "http://raftd.example:443": "http://raftd.example:443/ui",
        "https://raftd.example:443": "https://raftd.example/ui",
        "https:8001": "http://https:8001/ui",
        "[2001:db8::1]:8001": "http://[2001:db8::1]:8001/ui",
        "https://[2001:db8::1]:80": "https://[2001:db8::1]:80/ui",
    }
    report = world.cluster.nodes[0].get("/v1/cluster").json()
    page = world.open(report=report)
    member = report["members"][1]
    page.get_by_role("button", name=member["node_id"]).click()
    for address, link in links.items():
        member["client_address"] = address
        # The page polls as soon as it becomes visible.
        page.evaluate("document.dispatchEvent(new Event('visibilitychange'))")
        expect(page.locator(".members").get_by_role("link", name=address, exact=True)).to_have_attribute("href", link)
