"""Random operations on a store, and the results that LangGraph's InMemoryStore predicts."""

from math import inf
from random import Random

import pytest
from langgraph.store.base import GetOp, Item, ListNamespacesOp, MatchCondition, PutOp, SearchOp
from langgraph.store.memory import InMemoryStore

LABELS = ["a", "a/b", "!ü"]


def embed(texts):
    return [[source.gauss() for _ in range(8)] for source in map(Random, texts)]


INDEX = {"dims": 8, "embed": embed, "fields": ["text", "lines[*]"]}


def random_operation(random):
    def path(shortest, labels=LABELS):
        return tuple(random.choices(labels, k=random.randint(shortest, 2)))

    number, key = random.randrange(4), random.choice(["", "a", "!a", "a/b%"])
    page = {"limit": random.choice([0, 1, 3, 100]), "offset": random.choice([0, 0, 2])}
    comparison = {random.choice(["$eq", "$ne", "$gt", "$gte", "$lt", "$lte"]): number}
    filters = [None, {"n": number}, {"n": comparison}, {"in": {"n": comparison}}, {"list": [number]}, {"none": None}]
    text, *lines = (str(random.random()) for _ in range(3))
    value = {"n": number, "in": {"n": random.randrange(4)}, "list": [number], "text": text, "lines": lines}
    kinds = random.sample(["prefix", "suffix"], random.randint(0, 2))
    conditions = tuple(MatchCondition(kind, path(0, [*LABELS, "*"])) for kind in kinds)
    return random.choice(
        [
            *[PutOp(path(1), key, value, random.choice([None, None, False, ["text"], ["lines[0]"]]))] * 2,
            PutOp(path(1), key, None),
            GetOp(path(1), key),
            SearchOp(path(0), random.choice(filters), **page),
            SearchOp(path(0), random.choice(filters), page["limit"], query=text),
            ListNamespacesOp(conditions, random.choice([None, 1, 2]), **page),
        ]
    )


def plain(result, score):
    if isinstance(result, list):
        return [plain(each, score) for each in result]
    if isinstance(result, Item):
        return result.namespace, result.key, result.value, score(getattr(result, "score", None))
    return result


def paged(operation, result, ranks):
    """The page of a complete search result, in the order of the database-backed stores: InMemoryStore has another."""
    if not isinstance(operation, SearchOp):
        return result
    result.sort(key=lambda item: (inf if item.score is None else -item.score, ranks[item.namespace, item.key]))
    return result[operation.offset : operation.offset + operation.limit]


def unpaged(operation):
    return operation._replace(limit=1000, offset=0) if isinstance(operation, SearchOp) else operation


class Model:
    """An InMemoryStore is filled anew each time: it never forgets a namespace, nor the vectors of a replaced value."""

    def __init__(self):
        self.present, self.ranks, self.created = {}, {}, {}

    def check(self, operations, results, time):
        """Also applies the puts. `time` increases with each batch."""
        store = InMemoryStore(index=INDEX)
        store.batch(self.present.values())
        reads = sorted(enumerate(operations), key=lambda pair: not isinstance(pair[1], ListNamespacesOp))
        expected = dict(zip(dict(reads), store.batch([unpaged(each) for _, each in reads]), strict=True))
        for number, operation in enumerate(operations):
            page = paged(operation, expected[number], self.ranks)
            roughly = plain(page, lambda score: pytest.approx(score, abs=1e-5))
            assert plain(results[number], lambda score: score) == roughly, operation
        puts = {(each.namespace, each.key): each for each in operations if isinstance(each, PutOp)}
        for position, place in enumerate(puts):
            self.created[place] = self.created[place] if place in self.present else (position, -time)
            self.ranks[place] = -time, self.created[place]
        self.present = {place: put for place, put in (self.present | puts).items() if put.value is not None}
