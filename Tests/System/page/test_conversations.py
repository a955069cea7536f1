"""Session logs with messages are shown as conversations."""

import pytest
from playwright.sync_api import expect

from .transcripts import ADK, CLAUDE, OPENAI, PIXEL, said
from .world import HOSTILE, LONG_NUMBER, Filler, World

MEBIBYTE = 1 << 20


@pytest.mark.ci
@pytest.mark.parametrize(
    ("name", "messages", "agent"),
    [("claude", CLAUDE, "assistant"), ("openai", OPENAI, "assistant"), ("adk", ADK, "planner")],
)
def test_roles_text_and_tools(world: World, filler: Filler, name: str, messages: list[object], agent: str) -> None:
    filler.messages(f"sdk/{name}", *messages)
    page = world.open(f"log?session=sdk/{name}")
    expect(page.locator(".speaker")).to_have_text(["user", agent, "tool", agent])
    assert page.locator(".prose").last.inner_text() == "Tomorrow in Oslo:\n\n- 4 °C and rain\n- take a coat"
    expect(page.locator("pre")).to_have_count(0)
    page.get_by_text("Tool call get_weather").click()
    expect(page.locator("pre")).to_contain_text('"city": "Oslo",\n', use_inner_text=True)
    page.get_by_text("Tool result get_weather").click()
    expect(page.locator("pre").last).to_contain_text('"celsius": 4')


def test_other_data_is_json(world: World, filler: Filler) -> None:
    odd = [None, [], {"role": "user", "content": [None, 7, {"type": 1}]}, {"author": "x", "actions": {}}, {"role": {}}]
    filler.messages("odd", {"seed": int(LONG_NUMBER)}, *odd)
    texts = ['{"role": "user", "content": "half \\ud800", "p": NaN}', "{not JSON", "[" * 50_000 + "]" * 50_000]
    filler.write("POST", "/v1/sessions/odd", {"append": [{"data_text": text} for text in texts]})
    filler.entries("odd", 1)
    filler.messages("odd", {"role": "user", "content": [{"type": "input_image", "image_url": PIXEL}]})
    page = world.open("log?session=odd")
    expect(page.locator(".turn")).to_have_count(11)
    for text in [LONG_NUMBER, "half \\u{d800}", "{not JSON", "Heap odd-0"]:
        expect(page.get_by_role("list")).to_contain_text(text)
    page.get_by_role("button", name="#6").click()
    expect(page.locator("pre")).to_have_text(texts[0])
    page.get_by_text("Heap odd-0").click()
    expect(page.get_by_role("link", name="odd-0")).to_have_attribute("href", "#heap?name=odd-0")
    expect(page.locator("img")).to_have_js_property("naturalWidth", 1)


@pytest.mark.ci
def test_stored_text_is_never_markup(world: World, filler: Filler) -> None:
    parts = [
        {"type": "text", "text": HOSTILE},
        {"type": "tool_use", "id": HOSTILE, "name": HOSTILE, "input": {HOSTILE: HOSTILE}},
        {"type": "tool_result", "tool_use_id": HOSTILE, "content": HOSTILE},
        {"type": "input_image", "image_url": "http://127.0.0.1:1/picture.png"},
        {"type": "image", "source": {"media_type": "image/svg+xml", "data": "PHN2Zy8+"}},
        {"type": HOSTILE},
    ]
    filler.messages("markup", {"role": HOSTILE, "content": parts}, set={HOSTILE: HOSTILE})
    page = world.open("log?session=markup")
    expect(page.locator("summary")).to_have_count(6)
    for button in page.locator("summary, .stamp button").all():
        button.click()
    expect(page.locator("pre")).to_have_count(6)
    expect(page.locator("main img")).to_have_count(0)
    assert "\u202e" not in page.locator("main").text_content()


def test_changes_appear(world: World, filler: Filler) -> None:
    page = world.open("log?session=live")
    expect(page.locator("main")).to_contain_text("This session has no entries.")
    filler.messages("live", *OPENAI[:2])
    page.get_by_text("Tool call").click()
    filler.messages("live", said("draft"), set={"title": "Trip"})
    expect(page.locator(".prose").last).to_have_text("draft")
    page.get_by_text("State", exact=True).click()
    filler.messages("live", said("final"), truncate=2, set={"title": "Oslo"}, ttl=8000)
    expect(page.locator(".turn .prose")).to_have_text([OPENAI[0]["content"], "final"])
    expect(page.locator("dd")).to_have_text("Oslo")
    expect(page.locator(".facts")).to_contain_text("Expires in 2 h")
    expect(page.locator("pre")).to_contain_text("Oslo")
    filler.messages("live", ttl=1)
    expect(page.locator("main")).to_contain_text("This session has expired")
    expect(page.locator(".turn")).to_have_count(0)


def test_long_logs_and_large_entries_are_shown_in_part(world: World, filler: Filler) -> None:
    filler.messages("lengthy", *[said(f"line {number}") for number in range(1000)])
    filler.messages("lengthy", said("word " * MEBIBYTE))
    page = world.open("log?session=lengthy")
    turns = page.locator(".turn")
    expect(turns).to_have_count(50)
    assert len(page.locator("main").text_content()) < 10_000
    page.get_by_role("button", name="Show earlier").click()
    expect(turns.first).to_contain_text("line 901")
    page.get_by_text("Full text").click()
    expect(turns.last).to_contain_text("First 64 KiB of 5 MiB")
    page.get_by_role("button", name="Jump to latest").click()
    filler.messages("lengthy", *[said(f"news {number}") for number in range(20)])
    expect(page.get_by_text("news 19")).to_be_in_viewport()
    expect(turns).to_have_count(120)
    page.get_by_label("Search entries").fill("line 77")
    expect(turns).to_have_count(11)
    filler.write("DELETE", "/v1/sessions/lengthy", b"")
    expect(page.locator("main")).to_contain_text("This session was deleted.")


def test_forks_and_order(world: World, filler: Filler) -> None:
    filler.messages("tree-a", said("root"), said("shared"))
    filler.fork("tree-a", "tree-b", 1)
    filler.messages("tree-b", said("branch"), ttl=3 * 86400 + 600)
    page = world.open("sessions?prefix=tree-")
    rows = page.locator("main tbody")
    expect(rows).to_contain_text(["tree-a", "in 3 days"])
    page.get_by_role("button", name="Last change").click()
    expect(rows.first).to_contain_text("tree-b")
    page.get_by_role("link", name="tree-b").click()
    expect(page.locator(".facts")).to_contain_text("Forked from tree-a after #1")
    page.get_by_role("link", name="Fork graph").click()
    expect(rows).to_contain_text(["user: branch", "user: shared", "user: root"])
    filler.messages("tree-a", said("replaced"), truncate=1)
    expect(rows.filter(has_text="replaced")).to_contain_text("tree-a #1")
    expect(rows.filter(has_text="shared")).to_contain_text("tree-b #1")
