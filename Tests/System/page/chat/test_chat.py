"""examples/chat in Chromium, with a mock model. `--tour DIR` saves screenshots, including docs/images/chat.png."""

import json
import os
import re
from itertools import product
from signal import SIGKILL, SIGTERM
from threading import Thread
from urllib.parse import urlencode
from uuid import uuid4

import pytest
from playwright.sync_api import expect

from .chat_driver import Tab, running, until
from .chat_model import CONTEXT, NAME, Model

WRITING = "Writing…"


@pytest.fixture(scope="module")
def model():
    with Model() as model:
        Thread(target=model.serve_forever, daemon=True).start()
        yield model
        model.shutdown()


@pytest.fixture(scope="module")
def example(model, tmp_path_factory):
    with running(tmp_path_factory.mktemp("chat"), model.settings) as example:
        yield example
        until(lambda: not re.search("/(ready|delayed|running)/", example.stored("/v1/kv?prefix=queues/chat/live/")))
    assert "Exception in ASGI application" not in example.output


@pytest.fixture
def visit(example, browser):
    with browser.new_context() as context:
        # A page lacks this over plain HTTP, unless its host is localhost.
        context.add_init_script("delete Crypto.prototype.randomUUID")
        yield lambda user: Tab(context.new_page(), f"{example.url}/?{urlencode({'user': user})}")


def begin(tab, model, question, token="one"):
    """Leaves the first reply of a chat in progress."""
    reply = model.replies[question]
    reply.say(token)
    tab.ask(question)
    tab.shows(question, token, note=WRITING)
    return reply


@pytest.mark.ci
def test_chats_are_listed_continued_and_exported(visit, model, request):
    tab = visit("ada")
    chats = {
        "Plan a winter weekend in Oslo": "Saturday: the Munch Museum, then a floating sauna on the fjord.\n"
        "Sunday: take the metro to Frognerseteren and sled back down.",
        "Explain Raft in one sentence": "A majority agrees on one log.",
        "A name for a grey cat": "Pebble.",
    }
    for question, answer in chats.items():
        model.replies[question].finish(answer)
        tab.new_chat()
        tab.ask(question)
        tab.shows(question, answer)
    expect(tab.titles).to_have_text(list(reversed(chats)))
    assert tab.export() == {question: [question, answer] for question, answer in chats.items()}

    tab.page.get_by_label("Search").fill("pebble")
    expect(tab.titles).to_have_text(["Pebble."])
    # On one line, a long excerpt would be cut off before its match.
    expect(tab.titles).to_have_css("white-space", "normal")
    tab.page.get_by_label("Search").clear()
    expect(tab.titles).to_have_count(3)

    tab.titles.last.click()
    history = [*next(iter(chats.items())), "What should I pack?"]
    tab.shows(*history[:2])
    reply = model.replies[history[2]]
    reply.say(text := "Wool layers, a windproof coat and boots with a good grip. For the sauna, bring a swimsuit and")
    tab.ask(history[2])
    tab.shows(*history, text, note=WRITING)
    expect(tab.titles.first).to_have_text(history[0])
    messages = [{"role": ("user", "assistant")[index % 2], "content": each} for index, each in enumerate(history)]
    assert reply.requests[0] == {"model": NAME, "messages": messages, "stream": True}

    for scheme, (width, height) in product(["light", "dark"], [(1000, 480), (375, 740)]):
        tab.page.emulate_media(color_scheme=scheme)
        tab.page.set_viewport_size({"width": width, "height": height})
        expect(tab.page.locator("#stop")).to_be_in_viewport(ratio=1)
        if folder := request.config.getoption("--tour"):
            tab.page.screenshot(path=folder / f"chat-{scheme}-{width}.png")
    reply.finish()


def test_a_reply_survives_a_reload_the_leader_and_its_worker(visit, model, example):
    tab = visit("survivor")
    reply = begin(tab, model, "Count")
    tab.page.reload()
    reply.say(" two")
    tab.shows("Count", "one two", note=WRITING)

    tab.press("Kill leader")
    reply.say(" three")
    old, new = example.printed(r"Killed (node\d); the new leader is (node\d)").groups()
    assert old != new
    reply.say(" four")
    tab.shows("Count", "one two three four", note=WRITING)

    del model.replies["Count"]
    model.replies["Count"].say("again")
    tab.press("Kill worker")
    example.printed("Killed worker")
    tab.shows("Count", "again", note=WRITING)
    model.replies["Count"].finish(" é😀\n\ndata: end")
    tab.shows("Count", "again é😀\n\ndata: end")


@pytest.mark.parametrize("signal", [SIGTERM, SIGKILL], ids=["terminated", "killed"])
def test_replies_survive_a_restart_of_all_workers(visit, model, example, signal):
    questions = [f"{signal.name} {number}" for number in range(3)]
    tabs = {question: visit(question) for question in questions}
    for question, tab in tabs.items():
        begin(tab, model, question)
    workers = until(lambda: len(found := example.workers) == 2 and found)
    for question in questions:
        del model.replies[question]
        model.replies[question].finish("again")
    for worker in workers:
        os.kill(worker, signal)
    for question, tab in tabs.items():
        tab.shows(question, "again")


@pytest.mark.parametrize("worker", ["alive", "killed"])
def test_stop_in_another_tab_keeps_the_text_and_cancels_the_model(visit, model, worker):
    tab, other = visit(worker), visit(worker)
    reply = begin(tab, model, worker)
    other.titles.first.click()
    other.shows(worker, "one", note=WRITING)
    if worker == "killed":
        (connection,) = reply.connections
        tab.press("Kill worker")
        until(lambda: connection not in reply.connections)
    other.press("Stop")
    # A successor may have just discarded the text.
    kept = re.compile("^(one)?$") if worker == "killed" else "one"
    tab.shows(worker, kept, note="Stopped")
    model.replies["Next"].finish("done")
    tab.ask("Next")
    until(lambda: not reply.connections)
    other.shows(worker, kept, "Next", "done")


def test_a_repeated_submit_is_stored_once(visit, model):
    tab = visit("hasty")
    tab.page.get_by_placeholder("Message").fill("Twice")
    with tab.page.expect_response(lambda response: response.status == 409) as rejected:
        tab.page.evaluate("for (let i = 0; i < 4; i++) document.getElementById('ask').requestSubmit()")
    tab.shows("Twice", "", note=WRITING)
    http, url = tab.page.request, rejected.value.url
    model.replies["Twice"].finish("once")
    tab.shows("Twice", "once")
    assert http.post(url, data={"text": "Twice", "revision": 0}).status == 409
    assert http.post(url, data={"text": " ", "revision": 0}).status == 422


def test_a_newer_question_ends_the_reply(visit, model):
    tab = visit("restless")
    reply = begin(tab, model, "First")
    model.replies["Second"].finish("two")
    tab.ask("Second")
    tab.shows("First", "one", "Second", "two")
    expect(tab.messages.nth(1)).to_have_attribute("title", "superseded")
    until(lambda: not reply.connections)


@pytest.mark.nightly(job="replies")
def test_a_chat_continues_beyond_the_context(visit, model):
    tab, shown = visit("talkative"), []
    for letter in "abc":
        model.replies[question := letter * (CONTEXT // 3)].finish(letter)
        tab.ask(question)
        tab.shows(*(shown := [*shown, question, letter]))
    assert [each["content"][0] for each in model.replies[question].requests[-1]["messages"]] == list("bbc")
    tab.ask("d" * CONTEXT)
    tab.shows(*shown, "d" * CONTEXT, "", note=re.compile("exceeds the model's context"))


def test_a_reply_outlasts_an_outage_of_the_model(visit, model):
    tab = visit("patient")
    model.replies["Busy"].status = 429
    tab.ask("Busy")
    tab.shows("Busy", "", note="Retrying…")
    model.replies["Busy"].finish("one")
    model.replies["Busy"].status = 200
    tab.shows("Busy", "one")


def test_a_failed_reply_never_looks_complete(visit, model):
    tab = visit("unlucky")
    model.replies["Denied"].status = 403
    tab.ask("Denied")
    tab.shows("Denied", "", note="The model failed: HTTP 403")
    for question, event in [("ended early", None), ("overloaded", '{"error": {"message": "overloaded"}}')]:
        tab.new_chat()
        begin(tab, model, question).events.append(event)
        tab.shows(question, "one", note=re.compile(f"The model failed.*{question}"))


@pytest.mark.parametrize("reason", ["length", "content_filter"])
def test_a_reply_that_the_model_cuts_off_has_a_note(visit, model, reason):
    tab = visit(reason)
    last = {"choices": [{"delta": {"content": " two"}, "finish_reason": reason}]}
    begin(tab, model, reason).events += [json.dumps(last), "[DONE]"]
    tab.shows(reason, "one two", note=re.compile(reason))


def test_chunks_without_text_are_skipped(visit, model):
    tab = visit("filtered")
    reply = begin(tab, model, "Filter")
    reply.events += ['{"choices": []}', '{"choices": [{}]}', '{"choices": [{"delta": null}]}']
    reply.finish(" two")
    tab.shows("Filter", "one two")


def test_unicode_line_separators_do_not_split_a_chunk(visit, model):
    tab, text = visit("separated"), "a\u2028b\x85c" + "é" * 40_000  # longer than one read
    model.replies["Lines"].finish(text)
    tab.ask("Lines")
    tab.shows("Lines", re.compile("^a"))
    assert tab.export() == {"Lines": ["Lines", text]}


def test_roles_alternate_after_an_empty_reply(visit, model):
    tab = visit("impatient")
    begin(tab, model, "Silent", "")
    tab.press("Stop")
    tab.shows("Silent", "", note="Stopped")
    model.replies["Retry"].finish("done")
    tab.ask("Retry")
    tab.shows("Silent", "", "Retry", "done")
    messages = model.replies["Retry"].requests[0]["messages"]
    assert [each["role"] for each in messages if each["content"]] == ["user", "assistant", "user"]


def test_the_page_follows_a_reply_unless_the_user_scrolls_up(visit, model):
    tab, lines = visit("reader"), "line\n" * 100
    reply = begin(tab, model, "Long", lines)
    question = tab.messages.first
    expect(question).not_to_be_in_viewport()
    question.scroll_into_view_if_needed()
    expect(question).to_be_in_viewport()
    reply.say(lines)
    tab.shows("Long", lines * 2, note=WRITING)
    expect(question).to_be_in_viewport()
    reply.finish()
    tab.shows("Long", lines * 2)
    expect(question).to_be_in_viewport()
    model.replies["Short"].finish("end")
    tab.ask("Short")
    expect(tab.messages.nth(3)).to_be_in_viewport()


def test_hidden_tabs_leave_connections_for_the_visible_one(visit, model):
    hide = "value => { Object.defineProperty(document, 'hidden', { value, configurable: true }) }"
    first = tab = visit("collector")
    reply = begin(tab, model, "Tabs")
    for _ in range(6):  # Chromium's limit of connections to one host
        tab.page.evaluate(hide, True)
        tab.shows("Tabs")
        tab = Tab(tab.page.context.new_page(), tab.page.url)
        tab.shows("Tabs", "one", note=WRITING)
    reply.say(" two")
    first.page.evaluate(hide, False)
    first.shows("Tabs", "one two", note=WRITING)
    reply.finish()


def test_deleting_a_user_during_a_reply_erases_only_that_user(visit, model, example):
    tab = visit("eve")
    others = ["eve/x", "even", "..", "😀" * 32, "../<b>é %2F&#?"]
    http, url = tab.page.request, f"{example.url}/chats/{uuid4()}"
    for user in others:
        model.replies[user].finish("<i>kept</i>")
        assert http.post(url, params={"user": user}, data={"text": user, "revision": 0}).ok
    reply = begin(tab, model, "secret question", "secret token")
    expect(tab.titles).to_have_text(["secret question"])
    until(lambda: len(example.nodes_with("secret token")) == 3)
    tab.press("Delete user")
    expect(tab.titles).to_have_count(0)
    reply.say("secret late token")
    expect(tab.notice).to_have_text("Erased from every node.")
    assert example.nodes_with("secret") == example.nodes_with("chats/eve/") == set()
    assert tab.export() == {} and not reply.connections
    for user in others:
        assert [chat["title"] for chat in http.get(url, params={"user": user}).json()["chats"]] == [user]
    tab.page.get_by_label("User").fill(others[-1])
    tab.page.keyboard.press("Enter")
    tab.page.get_by_role("link", name=others[-1]).click()
    tab.shows(others[-1], "<i>kept</i>")
