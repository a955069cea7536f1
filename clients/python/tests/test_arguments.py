"""An argument of the wrong type gets a TypeError that says what is accepted."""

from array import array
from collections.abc import AsyncIterator, Callable
from datetime import timedelta
from io import StringIO
from math import inf
from types import MappingProxyType
from typing import Any

import pytest
import raftd
from raftd import Client
from testbed.node import Node

ANY: Any = raftd


async def pieces() -> AsyncIterator[bytes]:
    yield b""


WRONG: list[tuple[Callable[[Any], object], str]] = [
    (lambda c: c.get(1), "key must be a str, not int"),
    (lambda c: c.get(b"k"), "key must be a str, not bytes"),
    (lambda c: c.list(None), "prefix must be a str, not NoneType"),
    (lambda c: c.put("k", "", expected_revision="1"), "expected_revision must be an int, or None, not str"),
    (lambda c: c.heaps["h"].read(0, inf), "stop must be an int"),
    (lambda c: c.put("k", {"a": 1}), r"value must be bytes or a str \(.*json.dumps\), not dict"),
    (lambda c: c.put("k", 1), "value must be bytes or a str"),
    (lambda c: c.put("k", "", ttl=timedelta(1)), "ttl must be a number of seconds"),
    (lambda c: c.put("k", "", expected_revision=1.5), "expected_revision must be an int, or None"),
    (lambda c: c.put("k", "", lease=7), "lease must be a Lease"),
    (lambda c: c.put("k", "", ends_with=7), "ends_with must be a Lease"),
    (lambda c: c.delete("k", idempotency_key=7), "idempotency_key must be a str"),
    (lambda c: c.delete_prefix(["a"]), "prefix must be a str"),
    (lambda c: c.list(limit_per_page=[]), "limit_per_page must be an int"),
    (lambda c: c.transaction(raftd.Exists("k"), []), "conditions must be a list of Exists"),
    (lambda c: c.transaction([], [raftd.Exists("k")]), "then must be a list of Put, .* contains Exists"),
    (lambda c: ANY.Put("k", 1), "value must be bytes or a str"),
    (lambda c: ANY.Missing(1), "key must be a str"),
    (lambda c: ANY.RevisionIs("k", None), "revision must be an int"),
    (lambda c: c.watch(after=7), "after must be a str"),
    (lambda c: c.feed(keys=["a"]), "keys must be a str"),
    (lambda c: c.lease("l", ttl="15"), "ttl must be a number"),
    (lambda c: c.lease("l", on_lost=7), "on_lost must be a function"),
    (lambda c: c.holder("l", wait=None), "wait must be a number"),
    (lambda c: c.session(7), "name must be a str"),
    (lambda c: c.session("s").append("code", c.heaps["h"]), "output_heap must be a str, not Heap"),
    (lambda c: c.session("s").append("code", "h", meta=[]), "meta must be a dict"),
    (lambda c: c.session("s").append("code", "h", tags={"step": 1}), "the value of 'step' is int"),
    (lambda c: c.session("s").fork(c.session("t")), "to must be a str"),
    (lambda c: c.session("s").fork("t", through=0.5), "through must be an int"),
    (lambda c: c.session("s").trim(None), "before must be an int"),
    (lambda c: c.heaps[0], "name must be a str"),
    (lambda c: c.heaps("kind"), "tags must be a dict"),
    (lambda c: c.heaps["h"].write(7), "source must be bytes, a Path, .* not int"),
    (lambda c: c.heaps["h"].write({}), "source must be bytes, .* not dict"),
    (lambda c: c.heaps["h"].write(StringIO()), "'rb'"),
    (lambda c: c.heaps["h"].write([b"a", "b"]), "yields str"),
    (lambda c: c.heaps["h"].write(pieces()), "use AsyncClient"),
    (lambda c: c.heaps["h"].read("1"), "start must be an int"),
    (lambda c: c.heaps["h"].save(StringIO()), "path must be a Path or a str"),
    (lambda c: c.heaps["h"].compose([c.heaps["g"]]), "parts must be a list of str"),
    (lambda c: c.heaps["h"].merge("kind"), "changes must be a dict"),
    (lambda c: c.heaps["h"].delete(None), "keys must be a list of str"),
    (lambda c: ANY.Client("http://127.0.0.1:1", token=b"secret"), "token must be a str, .* not bytes$"),
    (lambda c: ANY.Client("http://127.0.0.1:1", timeout=None), "timeout must be a number"),
]


@pytest.mark.parametrize(("call", "message"), WRONG, ids=[message for _, message in WRONG])
def test_the_error_says_what_is_accepted(node: Node, call: Callable[[Any], object], message: str) -> None:
    with Client(node.url) as client, pytest.raises(TypeError, match=message):
        call(client)


def test_any_buffer_mapping_or_iterable_is_taken_whole(node: Node) -> None:
    client: Any = Client(node.url)
    numbers = array("I", [1, 2, 3])
    with client:
        client.put("arguments", memoryview(numbers))
        [found] = client.transaction([], (raftd.Get(key) for key in ["arguments"])).results
        assert found.value == numbers.tobytes()
        client.session("arguments").append("code", "heap", meta=MappingProxyType({"a": 1}))
