"""`list_namespaces` has the results of a filter over all namespaces, without reading them all."""

from uuid import uuid4

import pytest
from langgraph.store.base import ListNamespacesOp, MatchCondition, PutOp
from raftd.langgraph import RaftdStore

from .test_store_changes import record

CHARACTERS = [
    " ",
    "!",
    "%",
    ",",
    "-",
    ".",
    "/",
    "0",
    ":",
    "@",
    "A",
    "_",
    "a",
    "b",
    "{",
    "~",
    "\x7f",
    "ü",
    "住",
    "\udc00",
]


def expected(namespaces, prefix=(), suffix=(), max_depth=None, limit=100, offset=0):
    def begins(labels, path):
        return len(labels) >= len(path) and all(wanted in ("*", labels[place]) for place, wanted in enumerate(path))

    matches = (each for each in namespaces if begins(each, prefix) and begins(each[::-1], suffix[::-1]))
    return sorted({each[:max_depth] for each in matches})[offset : offset + limit]


@pytest.mark.ci
def test_any_labels_are_listed_in_order(client, random, clock, monkeypatch):
    def path(shortest, choices):
        return tuple(random.choices(choices, k=random.randint(shortest, 3)))

    monkeypatch.setattr("raftd.langgraph._store.namespaces.KEYS_PER_NAMESPACE", 2)
    monkeypatch.setattr("raftd.langgraph._store.namespaces.ITEMS_PER_PAGE", 2)
    for _ in range(8):
        monkeypatch.setattr("raftd.langgraph._store.namespaces.LARGEST_PAGE", random.choice([1, 2, 5, 1000]))
        characters = random.sample(CHARACTERS, 4)
        labels = ["".join(random.choices(characters, k=random.randrange(4))) for _ in range(random.choice([3, 12]))]
        root, expired_share = uuid4().hex, random.choice([0, 0.3, 0.9])
        ttls = {((root, *path(0, labels)), str(random.randrange(9))): None for _ in range(120)}
        ttls = {place: 1 if random.random() < expired_share else None for place in ttls}
        RaftdStore(client).batch(PutOp(*place, {}, ttl=ttl) for place, ttl in ttls.items())
        clock.minutes += 2
        for _ in range(30):
            omits_expired = random.random() < 0.8
            options = {
                "prefix": (root, *path(0, [*labels, "*", "*"])[: random.randrange(3)]),
                "suffix": path(0, [*labels, "*"])[: random.randrange(2)],
                "max_depth": random.choice([None, None, 0, 1, 2, 3]),
                "limit": random.choice([0, 1, 2, 5, 100]),
                "offset": random.choice([0, 0, 1, 7]),
            }
            present = [namespace for (namespace, _), ttl in ttls.items() if ttl is None or not omits_expired]
            store = RaftdStore(client, ttl={"omit_expired": omits_expired})
            # Unlike `list_namespaces`, `batch` takes labels that are empty or have a dot.
            conditions = tuple(MatchCondition(kind, options[kind]) for kind in ("prefix", "suffix"))
            operation = ListNamespacesOp(conditions, options["max_depth"], options["limit"], options["offset"])
            assert store.batch([operation]) == [expected(present, **options)], options


@pytest.mark.parametrize("name", ["user{}", "{}-a-b", "用户{}", "u{}@example.com"])
def test_a_page_does_not_read_every_key(client, name, random, monkeypatch):
    client.delete_prefix("langgraph/store/")
    users = [name.format(random.getrandbits(40)) for _ in range(1500)]
    namespaces = [("users", user, kind) for user in users for kind in ("facts", "notes")] + [("users", "z", "rare")]
    store = RaftdStore(client)
    store.batch(PutOp(namespace, key, {}) for namespace in namespaces for key in "abc")
    exchanges = record(client, monkeypatch)
    for options, most_keys in [
        ({}, 500),
        ({"prefix": ("users",)}, 500),
        ({"prefix": ("users", "*", "notes")}, 700),
        ({"prefix": ("*", "z")}, 100),
        ({"suffix": ("notes",)}, 700),
        ({"suffix": ("rare",)}, 100),
        ({"max_depth": 1}, 100),
        ({"max_depth": 2}, 700),
        ({"offset": 100}, 1500),
    ]:
        exchanges.clear()
        assert store.list_namespaces(**options, limit=10) == expected(namespaces, **options, limit=10)
        keys = sum(response.body.count(b'"key"') for _, response in exchanges)
        assert len(exchanges) <= 15 and keys <= most_keys, (options, len(exchanges), keys)
