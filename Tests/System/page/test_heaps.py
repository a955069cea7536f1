"""The list of all heaps, and the view of one."""

import hashlib

from playwright.sync_api import expect

from .world import Filler, World, write_each


def test_one_list_has_heaps_with_tags_or_contents(world: World) -> None:
    """The server's two listings end their pages at different names, and sort by UTF-8 bytes."""
    node = world.cluster.nodes[0]
    numbered = [f"all/{number:03}" for number in range(130)]
    last = ["all/\uff5e", "all/\U0001f600"]
    tagged, stored = numbered[:105] + last[:1], numbered[100:] + last[1:]
    write_each(node, tagged, lambda filler, name: filler.heap(name, tags={"batch": "7"}))
    write_each(node, stored, lambda filler, name: filler.heap(name, b""))
    page = world.open("heaps?prefix=all/")
    names = page.locator("main td:first-child")
    expect(names).to_have_text(numbered[:100])
    page.get_by_role("button", name="Show more").click()
    expect(names).to_have_text(numbered + last)
    expect(page.get_by_role("button", name="Show more")).to_be_hidden()
    rows = page.locator("main tbody")
    for number, cells in [(99, ["no contents", "batch=7"]), (100, ["0 B", "batch=7"]), (105, ["0 B", ""])]:
        expect(rows.nth(number).get_by_role("cell")).to_have_text([numbered[number], *cells])
    page.get_by_role("link", name="all/105").click()
    expect(page.locator(".facts")).to_contain_text("0 bytes")
    world.allow_status(416)


def test_tags_filter_the_list(world: World) -> None:
    page = world.open("heaps?prefix=heap-")
    rows = page.locator("main tbody")
    expect(rows).to_have_count(12)
    page.get_by_role("link", name="kind=training").first.click()
    expect(rows).to_have_count(6)
    page.keyboard.press("/")
    page.get_by_label("Heap prefix").fill("owner=alpha")
    page.keyboard.press("Enter")
    expect(rows).to_have_count(2)
    page.get_by_role("link", name="Remove filter kind=training").click()
    expect(rows).to_have_count(4)


def test_a_heap_is_opened_and_downloaded_from_its_entry(world: World) -> None:
    filler = Filler(world.cluster.nodes[0])
    contents = b"line one\nline two\n" * 5000
    filler.heap("runs/a b+c", contents, {"kind": "checkpoint"})
    filler.write("POST", "/v1/sessions/saved/entries", {"code": "", "input_heap": "gone", "output_heap": "runs/a b+c"})
    page = world.open("log?session=saved")
    page.get_by_role("button", name="#0").click()
    with page.expect_download() as download:
        page.get_by_role("button", name="Download output heap").click()
    assert download.value.path().read_bytes() == contents
    page.get_by_role("button", name="Download input heap").click()
    expect(page.locator("main")).to_contain_text("Could not download: ")
    page.get_by_role("link", name="gone").click()
    expect(page.locator("main")).to_contain_text("No heap with this name")
    page.go_back()
    page.get_by_role("link", name="runs/a b+c").click()
    for text in ["90,000 bytes", hashlib.sha256(contents).hexdigest(), "kind=checkpoint", "First 64 KiB of 88 KiB"]:
        expect(page.locator("main")).to_contain_text(text)
    assert page.locator("pre").inner_text() == contents[:65536].decode()
    with page.expect_download() as download:
        page.get_by_role("button", name="Download").click()
    assert download.value.path().read_bytes() == contents
    world.allow_status(404)
