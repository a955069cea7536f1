"""Code, tables and images."""

from base64 import b64encode, urlsafe_b64encode

from playwright.sync_api import expect

from .transcripts import adk_event, chart, claude_entry, said
from .world import PHONE, Filler, World

TAG = "<img src=x onerror=alert(1)>"


def test_code_and_tables_keep_their_text_and_shape(world: World, filler: Filler) -> None:
    table = f"| a | b |\r\n|:--|--:|\r\n| `ls | wc` | x \\| y |\r\n| | **{TAG}** | {'wide' * 40} |"
    fences = f"````md\n```\n{TAG}\n```\n````\n1. Run:\n   ```sh\n   if x:\n     y\n   ```\n~~~\nnot **closed**"
    plain = "2**3**4 f(**a, **b) src/**/x/**/y __init__ $5 or $6 a | b\n---\n# note\n[x](javascript:alert(1)) ` &lt;"
    filler.messages("formatted", said(table), said(fences), said(plain))
    page = world.open("log?session=formatted", viewport=PHONE)
    cells = page.locator(".turn td")
    expect(cells).to_have_text(["ls | wc", "x | y", "", TAG, "wide" * 40])
    assert cells.nth(1).bounding_box()["x"] == cells.nth(3).bounding_box()["x"] > cells.first.bounding_box()["x"]
    assert page.locator("pre").all_inner_texts() == [f"```\n{TAG}\n```", "if x:\n  y", "not **closed**"]
    assert page.locator(".prose").last.inner_text() == plain
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]
    expect(page.locator(".turn a, .turn img")).to_have_count(0)


def test_stored_images_are_shown_and_remote_ones_are_not(world: World, filler: Filler) -> None:
    data = b64encode(chart(level=0)).decode()
    url, remote = f"data:image/png;base64,{data}", f"{world.cluster.nodes[1].url}/picture.png"
    block = {"type": "image", "source": {"media_type": "image/jpeg", "data": data}}
    stored = [
        claude_entry("user", [{"type": "tool_result", "content": [block]}]),
        {"role": "user", "content": [{"type": "image_url", "image_url": {"url": url}}]},
        {"type": "image_generation_call", "result": data},
        {"type": "computer_call_output", "output": {"type": "computer_screenshot", "image_url": url}},
        adk_event("user", "user", {"inlineData": {"data": urlsafe_b64encode(chart()).decode()}}),
        said(f"![chart]({url}) and ![remote]({remote})"),
    ]
    others = [{"type": "input_image", "image_url": each} for each in (remote, url[:42])]
    filler.messages("images", *stored, {"role": "user", "content": others})
    page = world.open("log?session=images")
    for text in ["This image is damaged", f"Image (not loaded) {remote}", f"and ![remote]({remote})"]:
        expect(page.locator("main")).to_contain_text(text)
    expect(page.locator("img:visible")).to_have_count(len(stored))
    for image in page.locator("img").all():
        expect(image).to_have_js_property("naturalWidth", 320)


def test_an_image_in_a_heap_is_shown_whole(world: World, filler: Filler) -> None:
    filler.heap("picture", chart(level=0))
    page = world.open("heap?name=picture")
    expect(page.locator("img")).to_have_js_property("naturalWidth", 320)
    assert page.locator("img").get_attribute("src").endswith(b64encode(chart(level=0)).decode())
    page.get_by_role("button", name="Hex").click()
    expect(page.locator("pre:visible")).to_contain_text("89 50 4e 47")
    expect(page.locator("img")).to_be_hidden()
