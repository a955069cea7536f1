"""What should be seen is seen, while all members are well."""

from playwright.sync_api import expect
from world import LONG_NUMBER, Filler, World


def test_verdict_and_members(world: World) -> None:
    page = world.open()
    expect(page.locator("h1")).to_have_text("Healthy. One of three voters may fail.")
    rows = page.locator(".members tbody")
    expect(rows).to_have_count(3)
    for node in world.cluster.nodes:
        expect(rows.filter(has_text=node.node_id)).to_contain_text(node.cluster_address)
    expect(rows.filter(has_text="leader")).to_have_count(1)
    expect(page.locator("figure")).to_have_count(3)
    expect(page).to_have_title("Healthy – raftd")


def test_members_show_the_size_of_their_contents(world: World) -> None:
    node = world.cluster.nodes[0]
    with node.client(node.client_port, 30) as client:
        assert client.put("/v1/heaps/shown", bytes(300 << 10)).status == 201
        rows = world.open().locator(".members tbody")
        expect(rows.filter(has_text="300 KiB")).to_have_count(3)
        client.request("DELETE", "/v1/heaps/shown")
    expect(rows.filter(has_text="300 KiB garbage")).to_have_count(3)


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
        button.click()


def test_large_values_are_shown_in_part(world: World) -> None:
    page = world.open("keys?prefix=config/")
    page.get_by_role("button", name="large").click()
    expect(page.locator("main")).to_contain_text("The first 64 KiB of 1 MiB")
    assert len(page.locator("pre").text_content()) == 65536
    with page.expect_download() as download:
        page.get_by_role("button", name="Download").click()
    assert download.value.path().stat().st_size == 1 << 20


def test_changes_appear_and_leave_the_rest_alone(world: World) -> None:
    page = world.open("keys?prefix=news/")
    expect(page.locator("main")).to_contain_text("No key begins like this.")
    filler = Filler(world.cluster.nodes[1])
    filler.key("news/b", b"second")
    page.get_by_role("button", name="b").click()
    expect(page.locator("pre")).to_have_text("second")
    filler.key("news/a", b"first")
    expect(page.locator("main tbody")).to_have_count(2)
    expect(page.locator("pre")).to_have_text("second")
    filler.key("news/b", b"another")
    expect(page.locator("pre")).to_have_text("another")


def test_session_logs(world: World) -> None:
    page = world.open("sessions")
    page.get_by_role("link", name="long").click()
    rows = page.locator("main tbody")
    expect(rows).to_have_count(50)
    expect(rows.first).to_contain_text("#119")
    page.get_by_role("button", name="Show more").click()
    expect(rows).to_have_count(100)
    page.get_by_role("button", name="#119").click()
    expect(page.locator("pre")).to_have_text("step(119)")
    page.get_by_label("Entries that contain").fill("step(7)")
    expect(rows).to_have_count(1)


def test_forks(world: World) -> None:
    page = world.open("sessions")
    page.get_by_role("link", name="beta after 3").click()
    rows = page.locator("main tbody")
    # Each entry stands there once, however many sessions share it: 7 of alpha, 3 of beta, 2 of gamma, 2 of delta.
    expect(rows).to_have_count(14)
    expect(page.locator(".gutter circle")).to_have_count(14)
    expect(page.locator(".gutter path")).to_have_count(3)
    expect(rows.filter(has_text="epsilon")).to_contain_text("gamma #5")
    expect(rows.last).to_contain_text("alpha #0")


def test_heaps_by_tags(world: World) -> None:
    page = world.open("heaps")
    rows = page.locator("main tbody")
    expect(rows).to_have_count(12)
    page.get_by_role("link", name="kind=training").first.click()
    expect(rows).to_have_count(6)
    page.keyboard.press("/")
    page.keyboard.type("owner=alpha")
    page.keyboard.press("Enter")
    expect(rows).to_have_count(2)
    page.get_by_role("link", name="Without kind=training").click()
    expect(rows).to_have_count(4)


def test_leases(world: World) -> None:
    page = world.open("leases")
    expect(page.locator("main tbody").filter(has_text="task-2")).to_contain_text("worker-2")
    expect(page.locator("main tbody")).to_have_count(4)


def test_heaps_with_contents_and_keys_that_are_no_text(world: World) -> None:
    filler = Filler(world.cluster.nodes[0])
    filler.write("PUT", "/v1/heaps/stored", bytes(123))
    filler.write("POST", "/v3/kv/put", {"key": "Ynl0ZXMv/w=="})
    page = world.open("heaps")
    page.get_by_role("link", name="Heaps with contents").click()
    expect(page.locator("main tbody").filter(has_text="stored")).to_contain_text("123")
    expect(world.open("keys?prefix=bytes/").locator("main tbody")).to_contain_text("Ynl0ZXMv/w== (Base64)")


def test_members_link_to_their_advertised_addresses(world: World) -> None:
    links = {
        "raftd.example:80": "http://raftd.example/ui",
        "http://raftd.example:443": "http://raftd.example:443/ui",
        "https://raftd.example:443": "https://raftd.example/ui",
        "https:8001": "http://https:8001/ui",
        "[2001:db8::1]:8001": "http://[2001:db8::1]:8001/ui",
        "https://[2001:db8::1]:80": "https://[2001:db8::1]:80/ui",
    }
    page = world.open()
    report = world.cluster.nodes[0].get("/v1/cluster").json()
    page.route("**/v1/cluster", lambda route: route.fulfill(json=report))
    member = report["members"][1]
    for address, link in links.items():
        member["client_address"] = address
        page.reload()
        expect(page.locator(".members").get_by_role("link", name=member["node_id"])).to_have_attribute("href", link)
