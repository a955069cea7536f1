"""Names, titles, counts and the search across conversations."""

import json
from urllib.parse import quote

from playwright.sync_api import expect

from .transcripts import ADK, CLAUDE, OPENAI, QUESTION, claude_entry, said
from .world import Filler, World, write_each


def test_names_are_decoded_once_and_found_as_typed(world: World, filler: Filler) -> None:
    names = {
        "%3Cb%3E%E2%80%AE": r"<b>\u{202e}",
        "%ED%A0%80": "%ED%A0%80",
        "6%": "6%",
        "Jos%C3%A9%2Fchat-0": "José/chat-0",
        "a%2520b": "a%20b",
        "up 5%25": "up 5%25",
    }
    for name in names:
        filler.messages(f"names/{name}", said(name))
    filler.messages("names/zoe%40example.com/trip", *ADK)
    page = world.open("sessions?prefix=names/")
    titles, field = page.locator("td:first-child"), page.get_by_label("Session prefix")
    expect(titles).to_have_text([*names.values(), "zoe@example.com/"])
    for typed, found in [("zoe@example.com/t", "trip"), ("José/ch", "José/chat-0"), ("a%20", "a%20b")]:
        field.fill(f"names/{typed}")
        expect(titles).to_have_text([found])
        expect(field).to_have_value(f"names/{typed}")
    titles.get_by_role("link").click()
    expect(page.locator(".facts")).to_contain_text("Stored as names/a%2520b")


def test_a_conversation_is_one_row_with_its_title(world: World, filler: Filler) -> None:
    filler.messages("titled/a/", *CLAUDE, set={"summary": json.dumps({"first_prompt": "From Python"})})
    filler.messages("titled/a/subagents%2Fagent-1", *CLAUDE)
    filler.messages("titled/b/", *CLAUDE, set={"summary_ts": json.dumps({"firstPrompt": "x", "customTitle": "Named"})})
    filler.messages("titled/c/", claude_entry("user", "Caveat") | {"isMeta": True}, *CLAUDE, set={"summary": "{"})
    filler.messages("titled/d", {"role": "system", "content": 'é"\x01' * 20_000}, *OPENAI, set={"title": 7})
    filler.messages("titled/e", *ADK)
    page = world.open("sessions?prefix=titled/")
    expect(page.locator("td.preview")).to_have_text(["From Python", "Named", QUESTION, QUESTION, QUESTION])
    columns = ["Session", "Preview", "Entries", "Size", "Changed"]
    expect(page.locator("th:visible")).to_have_text(columns)
    expect(page.locator("td:visible")).to_have_count(5 * len(columns))
    filler.messages("titled/e", ttl=8000)
    expect(page.locator("th:visible")).to_have_text([*columns, "Expires"])
    page.get_by_role("link", name="a", exact=True).click()
    expect(page.locator("h2")).to_have_text("From Python")
    page.go_back()
    page.get_by_role("link", name="1 nested log").click()
    expect(page.locator("td:first-child").last).to_have_text("subagents/agent-1")


def test_search_finds_names_titles_and_messages(world: World, filler: Filler) -> None:
    sought = 'Tromsø "<b>"'
    filler.messages("sought/deep", said("x" * (1 << 20)), said("no"), said(f"Is {sought} cold?"))
    filler.messages("sought/none", said("Tromsø"))
    filler.messages("sought/@raftd/title", set={"title": sought.upper()})
    filler.messages(f"sought/{quote(sought)}", said("no"))
    filler.messages("sought/none/@raftd/replies/1", said(sought))
    filler.messages("unsought", said(sought))
    page = world.open("sessions?prefix=sought/")
    page.get_by_label("Search conversations").fill(sought.lower())
    page.keyboard.press("Enter")
    expect(page.locator("main")).to_contain_text("Found in 3 of 4 sessions.")
    expect(page.locator("td.title")).to_have_text(["sought/@raftd/title", "sought/deep", f"sought/{sought}"])
    expect(page.locator("mark")).to_have_text(sought)
    page.get_by_role("link", name="#2").click()
    expect(page.locator(".turn .prose")).to_have_text([f"Is {sought} cold?"])
    page.go_back()
    page.get_by_label("Search conversations").fill("cóld tromso")
    page.keyboard.press("Enter")
    expect(page.locator("mark")).to_have_text("cold?")


def test_large_folders_are_counted_and_searched_in_part(world: World, filler: Filler) -> None:
    names = [f"crowd/large/{number:03}" for number in range(210)]
    write_each(world.cluster.nodes[0], names, lambda filler, name: filler.messages(name, said("hay")))
    for name in "ab":
        filler.messages(f"crowd/small/{name}", said("hay"), said("needle"))
    page = world.open("sessions?prefix=crowd/")
    expect(page.locator("td.preview")).to_have_text(["210 logs", "2 logs"])
    expect(page.locator("td[data-label=Entries]").last).to_have_text("4")
    page.route("**/v1/usage?*", lambda route: route.fulfill(status=403, json={"code": "forbidden"}))
    page.reload()
    expect(page.locator("td.preview")).to_have_text(["over 200 logs", "2 logs"])
    page.get_by_label("Search conversations").fill("hay")
    page.keyboard.press("Enter")
    expect(page.locator("main")).to_contain_text("Found in 100 sessions so far")
    page.get_by_role("button", name="Search more").click()
    expect(page.locator("main")).to_contain_text("Found in 200 sessions so far")
    page.get_by_role("button", name="Search more").click()
    expect(page.locator("main")).to_contain_text("Found in 212 of 212 sessions.")
    page.route("**/v1/search?*", lambda route: route.fulfill(status=400, json={"code": "too_many_sessions"}))
    page.get_by_label("Search conversations").fill("small")
    page.keyboard.press("Enter")
    expect(page.locator("main")).to_contain_text("Found in 2 of 212 sessions.")
    expect(page.locator(".note")).to_contain_text("too many sessions to search their messages")
    page.close()
    filler.write("DELETE", "/v1/sessions?prefix=crowd/", b"")
    world.allow_status(400)
    world.allow_status(403)
