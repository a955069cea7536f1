"""An open conversation follows its log's stream."""

import json

from playwright.sync_api import Page, expect

from .transcripts import said
from .world import HOSTILE, Filler, World


class Reply:
    """The bound writer of a log."""

    def __init__(self, world: World, name: str):
        self.filler = Filler(world.cluster.nodes[1])
        self._name = name
        self._token = self.filler.lease(name, "worker", 600)
        self.write()

    def write(self, *texts: str, **more: object) -> None:
        body = {"append": [{"data": said(text)} for text in texts], "writer": True, **more}
        self.filler.write("POST", f"/v1/sessions/{self._name}", body, {"If-Lease": f"{self._name};{self._token}"})

    def append(self, *values: object) -> None:
        self.write(append=[{"data_text": json.dumps(value)} for value in values])

    def release(self) -> None:
        self.filler.write("DELETE", f"/v1/leases/{self._name}?token={self._token}", b"")


def poll(page: Page) -> None:
    """Saves the wait for the page's next poll."""
    page.evaluate("document.onvisibilitychange()")


def test_a_reply_is_followed_through_a_takeover(world: World) -> None:
    reply = Reply(world, "reply")
    page = world.open("log?session=reply")
    texts, progress = page.locator(".turn .prose"), page.locator(".progress")
    expect(progress).to_have_text("Being written …")
    page.route("**/entries?*", lambda route: route.abort())
    reply.write("one", "two")
    expect(texts).to_have_text(["one", "two"])
    page.unroute("**/entries?*")
    reply.release()
    expect(progress).to_contain_text("Writer lost")
    successor = Reply(world, "reply")
    successor.write("three", close=True)
    successor.release()
    poll(page)
    expect(progress).to_have_text("Complete")
    assert texts.all_text_contents() == ["one", "two", "three"]


def test_trim_reset_deletion_and_stop(world: World) -> None:
    reply = Reply(world, "redone")
    reply.write("one", "two", "three")
    page = world.open("log?session=redone")
    texts, progress = page.locator(".turn .prose"), page.locator(".progress")
    expect(texts).to_have_count(3)
    reply.filler.write("DELETE", "/v1/sessions/redone/entries?before=1", b"")
    poll(page)
    expect(texts).to_have_text(["two", "three"])
    with page.expect_response("**/stream?*start_after=3*"):
        reply.write("3", "4", truncate=2)
    expect(texts).to_have_text(["two", "3", "4"])
    reply.filler.write("DELETE", "/v1/sessions/redone", b"")
    reply.release()
    expect(page.locator("main")).to_contain_text("This session was deleted.")
    expect(progress).to_be_empty()
    reply.filler.messages("redone", said("again"), close={"reason": HOSTILE[:-1], "stopped": True})
    poll(page)
    expect(progress).to_have_text("Stopped: <img src=x onerror=alert(1)>\\u{202e}")
    expect(texts).to_have_text(["again"])


def test_tokens_are_shown_as_text(world: World) -> None:
    reply = Reply(world, "tokens")
    words = [f"w{number} " for number in range(1200)]
    reply.append(*words[:600])
    reply.append(*words[600:], {"type": "tool_call", "name": "search"}, "Do")
    page = world.open("log?session=tokens")
    turns = page.locator(".turn")
    expect(turns.locator(".stamp button")).to_have_text(["#0–1199", "#1200", "#1201"])
    expect(turns.first.locator(".parts")).to_have_text("".join(words))
    reply.append("ne \ud83d", "\ude00")
    expect(turns.last.locator(".parts")).to_have_text("Done 😀")
    reply.write(close=True)
    reply.release()
    page.reload()
    expect(turns.locator(".stamp button")).to_have_text(["#0–1199", "#1200", "#1201–1203"])
