"""Lists one page of namespaces, and reads only the parts of the key space that can contribute to it.

Namespaces are returned in the order of their labels. Keys are in another order, since they are percent-encoded."""

from collections import defaultdict, deque
from collections.abc import Callable, Iterator, Sequence
from itertools import takewhile
from operator import attrgetter, itemgetter
from typing import TypeVar

from langgraph.store.base import ListNamespacesOp

from ... import KeyValue
from ..._core.steps import Steps, answer_to
from ..._http.messages import Answer, Call, Page, Request, key_of, query
from ..._kv import keys as kv
from .._common.steps import LARGEST_PAGE, LARGEST_TRANSACTION
from .filters import meets
from .items import END, NAME_MARK, Namespace, namespace_prefix, place_of
from .reader import Reader

T = TypeVar("T")

KEYS_PER_NAMESPACE = 32
"""A guess, which sizes the pages that look for one key of each namespace."""
ITEMS_PER_PAGE = 100


class NamespaceLister:
    def __init__(self, operation: ListNamespacesOp, reader: Reader, is_live: Callable[[KeyValue], bool] | None):
        """With `is_live`, a namespace counts only if that is true of one of its items."""
        self._operation = operation
        self._reader = reader
        self._is_live = is_live
        self._conditions = operation.match_conditions or ()
        self._path = next((tuple(each.path) for each in self._conditions if each.match_type == "prefix"), ())
        self._prefix = namespace_prefix(tuple(takewhile(lambda label: label != "*", self._path)))
        self._count = operation.offset + operation.limit
        self._found: list[Namespace] = []
        """The smallest `_count` results so far, in order."""
        self._expired_count = 0

    def steps(self) -> Steps[list[Namespace]]:
        cursor = self._prefix if self._count > 0 else None
        size = min(self._count + 1, LARGEST_PAGE)
        while cursor is not None:
            names, has_more = yield from answer_to(_level(self._prefix, size, cursor))
            yield from self._add([place_of(name)[0] for name in names])
            cursor = self._resumption(names[-1]) if has_more else None
            size = min(4 * size, LARGEST_PAGE)
        return self._found[self._operation.offset :]

    def _add(self, namespaces: Sequence[Namespace]) -> Steps[None]:
        members = defaultdict(list)
        for namespace in dict.fromkeys(namespaces):
            if all(meets(namespace, condition) for condition in self._conditions):
                members[namespace[: self._operation.max_depth]].append(namespace)
        for result in self._found:
            members.pop(result, None)
        # The more have expired, the more are checked at a time.
        while results := [
            each for each in sorted([*self._found, *members])[: self._count + self._expired_count] if each in members
        ]:
            checked = [members[result].pop() for result in results]
            live = yield from self._live(checked)
            self._expired_count += len(checked) - len(live)
            for result, namespace in zip(results, checked, strict=True):
                if namespace in live:
                    self._found.append(result)
                if namespace in live or not members[result]:
                    del members[result]
        self._found = sorted(self._found)[: self._count]

    def _resumption(self, last: str) -> str | None:
        """The position after which the next page starts, or None if no later key can change the result."""
        namespace, _ = place_of(last)
        cursor = max(last, namespace_prefix(namespace) + NAME_MARK + END)
        depth = self._operation.max_depth
        if depth is not None and 0 <= depth <= len(namespace) and namespace[:depth] in self._found:
            cursor = namespace_prefix(namespace[:depth]) + END
        for depth, (label, wanted) in enumerate(zip(namespace, self._path, strict=False)):
            if wanted not in ("*", label):
                sibling = namespace_prefix((*namespace[:depth], wanted))
                cursor = sibling if sibling > cursor else namespace_prefix(namespace[:depth]) + END
                break
        if len(self._found) < self._count:
            return cursor
        ranges = _later_ranges_below(self._found[-1])
        starts = (max(low, cursor) for low, high in ranges if cursor < high and low.startswith(self._prefix))
        return min(starts, default=None)

    def _live(self, namespaces: Sequence[Namespace]) -> Steps[set[Namespace]]:
        """Reads a recently written item of each namespace, and the others only if that one has expired."""
        if not (is_live := self._is_live):
            return set(namespaces)
        size = min(LARGEST_PAGE, KEYS_PER_NAMESPACE * len(namespaces))
        listed = yield from _some_of_each(
            namespaces, lambda after: kv.revisions(self._prefix, size, after), lambda pair: pair[0]
        )
        keys = [max(pairs, key=itemgetter(1))[0] for pairs in listed.values()]
        live: set[Namespace] = set()
        for start in range(0, len(keys), LARGEST_TRANSACTION):
            entries = yield from self._reader.entries(keys[start : start + LARGEST_TRANSACTION])
            live.update(place_of(entry.key)[0] for entry in entries if entry and is_live(entry))
        others = yield from _some_of_each(
            [each for each in listed if each not in live],
            lambda after: kv.page(self._prefix, ITEMS_PER_PAGE, after),
            attrgetter("key"),
            is_live,
        )
        return live | others.keys()


def _level(prefix: str, limit: int, start_after: str) -> Call[tuple[list[str], bool]]:
    """The start of the item keys of each namespace, and whether there are more. If the token's rule covers only a part
    of one namespace, the node lists keys instead."""

    def read(response: Answer) -> tuple[list[str], bool]:
        document = response.json()
        return sorted([*document["prefixes"], *map(key_of, document["entries"])]), document["next"] is not None

    path = "/v1/kv" + query(prefix=prefix, delimiter=NAME_MARK, limit=limit, start_after=start_after)
    return Call(Request(f"list {prefix}*", "GET", path), read)


def _some_of_each(
    namespaces: Sequence[Namespace],
    page_after: Callable[[str], Call[Page[T]]],
    key: Callable[[T], str],
    accepts: Callable[[T], bool] = lambda _: True,
) -> Steps[dict[Namespace, list[T]]]:
    """At least one accepted entry of each namespace that has any. Each page starts in a namespace that lacks one."""
    wanted = {namespace_prefix(each) + NAME_MARK: each for each in namespaces}
    pending = deque(sorted(wanted))
    found = defaultdict(list)
    cursor = ""
    while pending:
        page: Page[T] = yield from answer_to(page_after(max(cursor, pending[0].removesuffix(NAME_MARK))))
        for entry in page.items:
            cursor = key(entry)
            start = cursor[: cursor.find(NAME_MARK) + 1]
            if start in wanted and accepts(entry):
                found[wanted[start]].append(entry)
        while pending and (page.next is None or wanted[pending[0]] in found or pending[0] + END < cursor):
            pending.popleft()
    return found


def _later_ranges_below(bound: Namespace) -> Iterator[tuple[str, str]]:
    """The ranges of keys that follow those of this namespace, although their namespaces are smaller.

    An escape sorts before every plain character, of which `-` is the first. The `/` that ends a label sorts after
    escapes, `-` and `.`, and just before `0`."""
    for depth, label in enumerate(bound):
        for position, character in enumerate(label):
            start = namespace_prefix((*bound[:depth], label[:position])).removesuffix("/")
            if character <= ".":
                yield start + "/", start + "0"
            elif not (character.isascii() and (character.isalnum() or character in "_~")):
                yield start + "-", start + min(max(character, "0"), END)
