"""Folders and previews of sessions."""

from playwright.sync_api import expect

from .transcripts import said
from .world import Filler, World, write_each

CODE = "def total(rows):\n    s = 0\n    for r in rows:  # skip blanks\n        s += r"


def test_a_large_folder_is_one_row(world: World) -> None:
    tasks = [f"team/fleet/task-{number:03}" for number in range(110)]
    names = ["team/", "team/a", *tasks, "team/fleet/\U0001f600", "team/fleet0", "team/z/deep/one"]
    write_each(world.cluster.nodes[0], names, lambda filler, name: filler.entries(name, 1))
    page = world.open("sessions")
    titles = page.locator("main td:first-child")
    page.get_by_role("link", name="team/", exact=True).click()
    expect(titles).to_have_text(["team/", "a", "fleet/", "fleet0", "z/"])
    page.get_by_role("link", name="fleet/", exact=True).click()
    expect(titles).to_have_count(100)
    page.get_by_role("button", name="Show more").click()
    expect(titles).to_have_count(111)
    page.get_by_role("link", name="task-109", exact=True).click()
    expect(page.locator(".path").first).to_contain_text("All sessions › team/ › fleet/ › task-109")


def test_rows_show_a_preview_and_code_keeps_its_lines(world: World) -> None:
    filler = Filler(world.cluster.nodes[0])
    filler.messages("preview/chat", said("first"), said("second"))
    filler.entries("preview/code", 1, lambda _: CODE)
    filler.messages("preview/large-chat", said("word " * 20_000))
    filler.entries("preview/large-code", 1, lambda _: 'print("é")\n' * 10_000)
    page = world.open("sessions?prefix=preview/")
    expected = ["first", "def total(rows): +3 lines", "word " * 32 + "…", 'print("é")']
    expect(page.locator("td.preview")).to_have_text(expected)
    filler.messages("preview/chat", said("third"), truncate=0)
    expect(page.locator("td.preview").first).to_have_text("third")
    filler.messages("preview/chat", set={"title": "Counting"})
    expect(page.locator("td.preview").first).to_have_text("Counting")
    page.get_by_role("link", name="code", exact=True).click()
    expect(page.locator("td.preview")).to_have_text([expected[1]])
    page.get_by_role("button", name="#0").click()
    assert page.locator("pre").inner_text() == CODE
