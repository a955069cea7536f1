"""`/v1/search` on a real node, against an oracle."""

import json
import unicodedata
from urllib.parse import urlencode

import pytest
from testbed.archive import wait_archived
from testbed.node import Node

from . import chats, oracle


def write(node: Node, name: str, texts: list[str], **more: object) -> None:
    body = json.dumps({"append": [{"data_text": text} for text in texts], **more}, ensure_ascii=False).encode()
    with node.client(node.client_port, 60) as client:
        answer = client.request("POST", f"/v1/sessions/{name}", body, {"Content-Type": "application/json"})
    assert answer.status == 200, answer.text


def search(node: Node, **query: object) -> list[tuple[str, int]]:
    page = node.get(f"/v1/search?{urlencode(query).replace('+', '%20')}").json()
    assert "matches" in page, page
    found = [(match["session"], match["index"]) for match in page["matches"]]
    return found + search(node, **query | {"start_after": page["next"]}) if page["next"] else found


@pytest.mark.parametrize("match", ["substring", "words"])
@pytest.mark.parametrize("is_archived", [False, pytest.param(True, marks=pytest.mark.extended)])
def test_random_chats_match_as_the_oracle_says(started_cluster, random, match, is_archived):
    (node,) = started_cluster("--peers", "", *["--archive-after=0"] * is_archived, count=1).nodes
    stored: dict[str, oracle.Chat] = {}
    for number in range(40):
        messages = [chats.message(random) for _ in range(random.randrange(12))]
        if number == 20:
            # A step ends inside this chat.
            messages[2:2] = [({"role": "system", "content": "", "-" * (1 << 20): None}, "")]
        chat = oracle.Chat(chats.text(random), [text for _, text in messages], [data for data, _ in messages])
        texts = [json.dumps(data, ensure_ascii=random.random() < 0.5) for data in chat.stored]
        write(node, f"c{number}", texts, set=chats.state(random, chat.title))
        stored = {f"c{number}": chat, **stored}
    if is_archived:
        wait_archived(node)

    for word in chats.WORDS:
        if match == "words":
            words = [word, *random.sample(chats.WORDS, random.randrange(3))]
            query = {"text": chats.sentence(random, words), "match": match}
            expected = [(name, index) for name, chat in stored.items() for index in oracle.by_words(chat, words)]
        else:
            query = {"text": word}
            expected = [(name, index) for name, chat in stored.items() for index in oracle.by_substring(chat, word)]
        assert search(node, **query, limit=random.choice([3, 1000])) == expected, query


def test_every_letter_and_digit_is_found_by_its_decomposition(node):
    # Unicode 3.2 is the same in every Python, and decompositions never change.
    known = [each for each in map(chr, range(0x30000)) if unicodedata.ucd_3_2_0.category(each)[0] in "LN"]
    letters = [
        each for each in known if unicodedata.decomposition(each) or ("가" <= each <= "힣" and ord(each) % 29 == 0)
    ]
    letters = [each for each in letters if " " not in unicodedata.normalize("NFKD", each)]
    for start in range(0, len(letters), 30):
        text = " ".join(f"{place}{each}x" for place, each in enumerate(letters[start : start + 30]))
        write(node, name := f"c{start:05}", [text])
        assert search(node, text=unicodedata.normalize("NFKD", text), prefix=name, match="words") == [(name, 0)], text


def test_the_event_loop_does_not_scan_a_large_entry(node):
    def loop_seconds() -> float:
        metrics = node.get("/metrics").text
        return float(metrics.partition("\nraftd_loop_turn_cpu_seconds_sum ")[2].split()[0])

    write(node, "c", ["".join(map(chr, range(0x10000, 0x110000))) + " invoice"])
    for query in ({}, {"match": "words"}):
        loop, total = loop_seconds(), node.processor_seconds
        assert search(node, text="invoice", **query) == [("c", 0)]
        assert loop_seconds() - loop < (node.processor_seconds - total) / 2


def test_one_request_takes_several_steps(node_clock, node):
    for number in range(4):
        write(node, f"c{number}", ["tea" + " " * 600_000])
    with node_clock.slowed():
        page = node.get("/v1/search?text=tea").json()
    assert (len(page["matches"]), page["next"]) == (4, None)


def test_raftctl_finds_words_and_unknown_modes_are_rejected(member, raftctl):
    raftctl.connect(member)
    write(member, "c", ["The café sells a red kettle."])
    assert "The café sells" in raftctl("search", "kettle cafe", "--match=words").text
    assert member.get("/v1/search?text=a&match=regex").code == "invalid_query"
