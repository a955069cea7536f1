"""Threads in logs grow linearly, and damage is an error."""

import json
from base64 import b64decode, b64encode
from contextlib import suppress
from dataclasses import replace
from itertools import product
from random import Random
from unittest.mock import Mock

import pytest
from langchain_core.messages import RemoveMessage
from langgraph.checkpoint.serde.encrypted import EncryptedSerializer
from langgraph.graph import START, MessagesState, StateGraph
from raftd import RaftdError
from raftd.langgraph import RaftdSaver
from raftd.langgraph._log import deltas, entries, fetched

from .memory import MemoryClient
from .releases import on_keys
from .threads import ENCRYPTED, Cipher, chain, chat, config, ids, latest, on, put, versioned

LOG = "/v1/sessions/langgraph/thread"


def bodies(client):
    return b"".join(b64decode(row["data"]["body"]) for row in client.entries[LOG].rows)


def test_any_chain_of_edits_is_rebuilt(random):
    for alphabet in (b"a", b"ab", bytes(range(256))):
        values = {1: bytes(random.choices(alphabet, k=20_000))}
        stored = {1: ([], values[1])}
        for number in range(2, 60):
            sources = {each: values[each] for each in random.sample(sorted(values), min(number - 1, 2))}
            value = bytearray(b"".join(sources.values())[:30_000])
            for _ in range(random.randrange(4)):
                start = random.randint(0, len(value))
                value[start : start + random.choice([0, 1, 3000])] = random.choices(alphabet, k=random.choice([0, 700]))
            values[number] = bytes(value)
            stored[number] = deltas.difference(values[number], sources)
            assert deltas.rebuild(number, len(value), stored.__getitem__) == value
        assert sum(len(literal) for _, literal in stored.values()) < sum(map(len, values.values())) / 5


@pytest.mark.parametrize("kind", ["append", "encrypted", "window", "mutation", "subgraph"])
def test_a_turn_adds_a_constant(kind, random):
    def reply(state):
        messages = state["messages"]
        if kind == "mutation":
            random.choice(messages).content += "!"
        dropped = [RemoveMessage(each.id) for each in messages[:-60]] if kind == "window" else []
        return {"messages": [*dropped, ("ai", random.randbytes(400).hex())]}

    def graph(node, saver=None):
        return StateGraph(MessagesState).add_node("reply", node).add_edge(START, "reply").compile(checkpointer=saver)

    serde = ENCRYPTED if kind == "encrypted" else None
    saver = RaftdSaver(client := MemoryClient(), serde=serde)
    chat(saver).invoke({"messages": [("user", random.randbytes(400).hex()) for _ in range(60)]}, on())
    tested = graph(graph(reply) if kind == "subgraph" else reply, saver)
    start = client.size
    for _ in range(8):
        state = tested.invoke({"messages": [("user", random.randbytes(100).hex())]}, on(), durability="sync")
    assert (client.size - start) / 8 < (16_000 if kind == "subgraph" else 8000)
    assert chat(RaftdSaver(client, serde=serde)).get_state(on()).values == state


def test_segments_bound_a_read_and_repeat_at_most_a_third(random):
    saver = RaftdSaver(client := MemoryClient())
    document = random.randbytes(100_000)
    places = [config()]
    for number in range(300):
        values = {"document": (1, document), "value": (number, random.randbytes(10_000))}
        places.append(saver.put(places[-1], versioned(f"{number:03}", **values), {}, {"value": number}))
    assert len(bodies(client)) < 300 * 10_400 * 4 / 3 + len(document)
    for place in (config(), places[1], places[150], config(checkpoint="absent"), config(namespace="absent")):
        client.bytes_read = 0
        saved = RaftdSaver(client).get_tuple(place)
        assert client.bytes_read < client.size / 3
        assert "absent" in str(place) or saved.checkpoint["channel_values"]["document"] == document


def test_a_cold_load_takes_three_reads_and_decodes_no_delta_that_adds_nothing(monkeypatch, random):
    saver = RaftdSaver(client := MemoryClient())
    place = config()
    messages = []
    for number in range(10):
        messages.append(random.randbytes(1000))
        if number:
            saver.put_writes(place, [("value", messages[-1])], "task")
        place = put(saver, place, str(number), messages)
    monkeypatch.setattr(fetched, "body_of", body_of := Mock(wraps=entries.body_of))
    other = MemoryClient(client.entries)
    assert latest(RaftdSaver(other), config()) == messages and other.calls == 3
    # Only the first checkpoint has a message among its literal bytes.
    assert [each.args[0][0]["id"] for each in body_of.call_args_list if each.args[0][0]["kind"] != "writes"] == ["0"]


def test_a_warm_turn_takes_two_reads_and_at_most_five_writes():
    graph = chain(RaftdSaver(client := MemoryClient()), "reply")
    graph.invoke({"document": "x" * 100_000}, on())
    client.calls = client.bytes_read = client.bytes_written = 0
    graph.invoke({"log": ["question"]}, on())
    assert client.calls <= 7 and client.bytes_read < 5000 and client.bytes_written < 10_000


def with_rows(client, rows):
    """A new saver on a copy of the cluster whose log has these rows."""
    return RaftdSaver(MemoryClient(client.entries | {LOG: replace(client.entries[LOG], rows=tuple(rows))}))


def with_entry(client, index, entry):
    rows = list(client.entries[LOG].rows)
    rows[index] = {**rows[index], "data": entry}
    return with_rows(client, rows)


def flips(content, positions):
    """The content with one wrong bit, for each bit of the bytes at these positions."""
    for position, bit in product(positions, range(8)):
        yield content[:position] + bytes([content[position] ^ 1 << bit]) + content[position + 1 :]


def with_wrong_bodies(client, index, positions):
    entry = client.entries[LOG].rows[index]["data"]
    for body in flips(b64decode(entry["body"]), positions):
        yield with_entry(client, index, {**entry, "body": b64encode(body).decode()})


def assert_damaged(saver, place):
    with pytest.raises(RaftdError, match="is damaged"):
        saver.get_tuple(place)


def test_every_change_of_a_delta_or_a_missing_entry_is_an_error(random):
    saver = RaftdSaver(client := MemoryClient())
    value = random.randbytes(2000)
    first = put(saver, config(), "1", value)
    put(saver, first, "2", value + b"more")
    rows = client.entries[LOG].rows

    # A body begins with the value's checksum, which only a read of that value uses.
    for other in with_wrong_bodies(client, 1, range(4)):
        assert latest(other, config()) == value + b"more"
        assert_damaged(other, first)
    for other in [
        *with_wrong_bodies(client, 1, [4, random.randrange(4, 2004), 2003]),
        *with_wrong_bodies(client, 2, range(16)),
        with_rows(client, (rows[0], rows[2])),
        with_rows(client, rows[1:]),
        with_rows(client, (*rows, {"data": "a message"})),
    ]:
        assert_damaged(other, config())

    # These entries have a valid `check`, so that the delta is rebuilt.
    record = entries.decode([rows[2]["data"]])
    delta, state = record.blobs
    for wrong in [(3, 0, 2000), (2, 0, 2000), (1, 1, 2000)]:
        blobs = [delta._replace(ranges=[wrong, *delta.ranges[1:]]), state]
        (entry,) = entries.encode_record(replace(record, blobs=blobs), 2, 10_000)
        assert_damaged(with_entry(client, 2, entry), config())


def test_a_wrong_bit_in_the_members_of_an_entry_is_an_error_or_harmless():
    saver = RaftdSaver(client := MemoryClient())
    value = Random(0).randbytes(600)
    second = put(saver, put(saver, config(), "1", value), "2", value + b"more")
    saver.put_writes(second, [("value", "pending")], "task")
    expected = saver.get_tuple(config())
    for index in (0, 2, 3):
        members = dict(client.entries[LOG].rows[index]["data"])
        body = members.pop("body")
        text = json.dumps(members).encode()
        for wrong in flips(text, range(len(text))):
            try:
                entry = {**json.loads(wrong), "body": body}
            except ValueError:
                continue
            with suppress(RaftdError):
                assert with_entry(client, index, entry).get_tuple(config()) == expected, wrong


def long_thread(serde=None):
    """Its last checkpoint has a value of the first, a delta of all, and writes both long before it and after it."""
    saver = RaftdSaver(client := MemoryClient(), serde=serde)
    text = Random(0).randbytes(5000)
    place = config()
    for number in range(12):
        values = {"document": (1, "d" * 300), "value": (number, text[: 600 + 300 * number])}
        place = saver.put(place, versioned(f"{number:x}" * 4, **values), {}, {"value": number})
        saver.put_writes(place, [("value", values["value"][1])], "task")
        if number == 2:
            saver.put_writes(config(checkpoint="bbbb"), [("value", "early")], "early")
    return client, saver.get_tuple(config())


def test_a_cold_load_checks_only_the_records_that_it_needs(monkeypatch):
    client, expected = long_thread()
    monkeypatch.setattr(entries, "_check", check := Mock(wraps=entries._check))
    assert RaftdSaver(client).get_tuple(config()) == expected and len(expected.pending_writes) == 2
    assert {each.args[0].get("id") for each in check.call_args_list} == {None, "0000", "aaaa", "bbbb"}


def altered(value):
    """The JSON value with one wrong or missing part, for each of its parts."""
    if isinstance(value, dict):
        for name, member in value.items():
            yield {other: value[other] for other in value if other != name}
            yield from (value | {name: wrong} for wrong in altered(member))
    elif isinstance(value, list):
        for index, item in enumerate(value):
            yield from ([*value[:index], wrong, *value[index + 1 :]] for wrong in altered(item))
    elif isinstance(value, int):
        yield value ^ 1
    else:
        text = value or ""
        yield text[:8] + ("B" if text[8:9] == "A" else "A") + text[9:]


@pytest.mark.extended
@pytest.mark.parametrize("serde", [None, ENCRYPTED])
def test_a_cold_load_detects_damage_to_each_entry_that_it_needs(serde):
    client, expected = long_thread(serde)
    for index, row in enumerate(client.entries[LOG].rows[1:], 1):
        for wrong in altered(entry := row["data"]):
            saver = with_entry(client, index, wrong)
            saver.serde = serde or saver.serde
            try:
                assert saver.get_tuple(config()) == expected, wrong
            except RaftdError as error:
                assert "is damaged" in str(error)
            else:
                # No checksum covers the versions in `values`.
                assert entry["id"] != "bbbb" or wrong.get("values") != entry.get("values"), wrong


def test_a_write_detects_damage_that_a_load_has_skipped_until_the_log_is_restored():
    client, expected = long_thread()
    saver = with_entry(client, 4, client.entries[LOG].rows[4]["data"] | {"task": "wrong"})
    assert saver.get_tuple(config()) == expected
    with pytest.raises(RaftdError, match="is damaged"):
        put(saver, expected.config, "cccc")
    put(RaftdSaver(client), expected.config, "cccc", "restored")
    saver._runner._client.entries = client.entries
    assert latest(saver, config()) == "restored"


def test_a_wrong_bit_in_a_directory_does_not_hide_a_checkpoint(tiny_segments):
    saver = RaftdSaver(client := MemoryClient())
    first = put(saver, config(), "1", "small")
    saver.put_writes(first, [("value", "x" * 2000)], "task")
    put(saver, first, "2", "small")
    assert client.entries[LOG].rows[3]["data"]["segments"] == [[3, 8]]
    for other in with_wrong_bodies(client, 3, range(8)):
        assert_damaged(other, first)


def test_a_log_stays_valid_if_its_json_is_written_differently():
    saver = RaftdSaver(client := MemoryClient())
    saver.put(config(), versioned("1", value=(1.0, "v" * 1000), ä=(1.0, "ä" * 1000)), {}, {})
    text = json.dumps(client.entries[LOG].rows, sort_keys=True).replace("1.0]", "1]")
    assert latest(with_rows(client, json.loads(text)), config()) == "v" * 1000


def test_a_wrong_delta_is_never_stored(monkeypatch, random):
    saver = RaftdSaver(MemoryClient())
    first = put(saver, config(), "1", value := random.randbytes(2000))
    monkeypatch.setattr(deltas, "difference", lambda target, sources: ([(1, 0, 2000), (0, 0, 1)], b"?"))
    with pytest.raises(RaftdError, match="a delta is wrong"):
        put(saver, first, "2", value + b"!")
    assert latest(saver, config()) == value


def test_a_restored_log_is_not_spliced_onto_the_cache():
    saver = RaftdSaver(client := MemoryClient())
    first = put(saver, config(), "1", "a" * 1000)
    backup = dict(client.entries)
    put(saver, first, "lost", "b" * 1000)
    client.entries = backup
    other = RaftdSaver(client)
    put(other, put(other, first, "2", "c" * 1000), "3", "c" * 1001)
    assert (ids(saver.list(on())), latest(saver, config())) == (["3", "2", "1"], "c" * 1001)


@pytest.mark.parametrize("deleter", [None, ENCRYPTED], ids=["without the cipher", "with it"])
def test_runs_are_deleted_from_an_encrypted_thread(deleter, random):
    saver = RaftdSaver(client := MemoryClient(), serde=ENCRYPTED, exclusive=False)
    shared = b"secret" * 50 + random.randbytes(2000)
    first = put(saver, config(), "1", shared, run="a")
    second = put(saver, first, "2", random.randbytes(50_000), run="a")
    saver.put_writes(second, [("value", "secret")], "task")
    put(saver, first, "3", shared + b"3", run="b")
    assert b"secret" not in bodies(client)
    other = RaftdSaver(client, serde=deleter)
    other.delete_for_runs(["a"])
    other.copy_thread("thread", "copy")
    assert b"secret" not in bodies(client) and len(bodies(client)) < 5000
    for thread in ("thread", "copy"):
        assert (ids(saver.list(on(thread))), latest(saver, config(thread))) == (["3"], shared + b"3")
    other.delete_for_runs(["b"])
    assert not client.entries


def test_a_rewrite_erases_what_no_kept_checkpoint_has(random):
    for remove in (lambda saver: saver.prune(["thread"]), lambda saver: saver.delete_for_runs(["a"])):
        saver = RaftdSaver(client := MemoryClient())
        shared = random.randbytes(2000)
        put(saver, put(saver, config(), "1", shared + b"secret", run="a"), "2", shared, run="b")
        remove(saver)
        assert b"secret" not in bodies(client) and latest(saver, config()) == shared


def test_an_opaque_serializer_works_and_is_warned_of_once(caplog):
    class Custom(EncryptedSerializer):
        pass

    client = MemoryClient()
    chain(RaftdSaver(client, serde=ENCRYPTED), "a" * 600).invoke({"log": []}, on())
    assert not caplog.text
    graph = chain(saver := RaftdSaver(client, serde=Custom(Cipher())), "secret" * 100)
    graph.invoke({"log": []}, on())
    saver.prune(["thread"])
    assert graph.get_state(on()).values["log"] == ["a" * 600, "secret" * 100] and b"secret" not in bodies(client)
    assert caplog.text.count("different bytes for equal values") == 1


def test_all_threads_are_listed_by_time_and_can_be_paged(tiny_segments):
    saver = RaftdSaver(client := MemoryClient())
    long = "é" * 100
    put(on_keys(client), put(on_keys(client), config("old"), "8"), "9")
    for thread, id in zip(["a", long, "a", "b", long, "a"], "615243", strict=True):
        put(saver, config(thread), id, id * 1000)
    saver.copy_thread("b", "c")
    listed = list(saver.list(None))
    assert ids(listed) == list("342251698") and listed[1].config["configurable"]["thread_id"] == long
    for position, saved in enumerate(listed):
        assert list(saver.list(None, before=saved.config, limit=2)) == listed[position + 1 : position + 3]


def test_the_cluster_expires_only_what_a_sweeper_would(clock):
    client = MemoryClient()
    sweeping = RaftdSaver(client, ttl={"default_ttl": 10, "sweep_interval_minutes": 5})
    for saver, ttl in [
        (sweeping, 900),
        (RaftdSaver(client, ttl={"default_ttl": 10}), 1200),
        (RaftdSaver(client, ttl={"default_ttl": 10, "sweep_interval_minutes": None}), None),
        (RaftdSaver(client), None),
    ]:
        put(saver, put(sweeping, config(), "1"), "2")
        assert client.entries[LOG].ttl == ttl
    put(sweeping, config(), "3")
    del client.entries[LOG]
    clock.minutes = 15
    assert (latest(sweeping, config()), sweeping.sweep_ttl(), client.entries) == (None, 1, {})
