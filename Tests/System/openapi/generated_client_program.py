"""Uses the generated package `store` against the node whose URL is the argument."""

import importlib
import json
import pkgutil
import sys
from io import BytesIO

import store
from store import Client, models
from store.api import heaps, keys, leases, sessions
from store.types import File

for module in pkgutil.walk_packages(store.__path__, "store."):
    importlib.import_module(module.name)
client = Client(sys.argv[1], raise_on_unexpected_status=True, timeout=90)
BINARY = bytes(range(256))


def call(operation, *names, **arguments):
    """Also checks that the parsed model has all that the response has."""
    response = operation.sync_detailed(*names, client=client, **arguments)
    if hasattr(response.parsed, "to_dict"):
        document = json.loads(response.content)
        assert fields(response.parsed.to_dict()) == fields(document), (response.parsed, document)
    return response.parsed


def fields(value):
    if isinstance(value, dict):
        return {name: fields(each) for name, each in value.items()}
    return [fields(each) for each in value] if isinstance(value, list) else None


def use_keys():
    revision = call(keys.put_key, "a/b c", body=File(BytesIO(BINARY)), if_none_match="*").revision
    assert call(keys.put_key, "a/b c", body=File(BytesIO(b"")), if_none_match="*").code == "precondition_failed"
    assert call(keys.get_key, "a/b c").payload.read() == BINARY
    assert call(keys.get_key, "absent").code
    transaction = {
        "compare": [{"key": "a/b c", "revision": revision}, {"key": "text", "exists": False}],
        "then": [{"put": {"key": "text", "value": "hello"}}, {"get": {"key": "a/b c"}}, {"get": {"key": "absent"}}],
    }
    assert call(keys.transact, body=models.Transaction.from_dict(transaction)).succeeded
    assert [entry.key for entry in call(keys.list_keys).entries] == ["a/b c", "text"]
    assert call(keys.list_keys, prefix="t").entries[0].value == "hello"
    assert call(keys.list_keys, values=False).entries[0].size == len(BINARY)
    assert call(keys.list_keys, prefix="a", delimiter="/").prefixes == ["a/"]
    assert call(keys.delete_key, "a/b c", if_match=f'"{revision}"').deleted
    assert call(keys.delete_keys, prefix="t").deleted == 1


def use_sessions():
    write = models.SessionWrite.from_dict({"append": [{"data": {"role": "user"}}, {"data": "hello"}], "set": {"a": 1}})
    assert call(sessions.write_session, "user/chat", body=write, if_none_match="*").next_index == 2
    assert call(sessions.write_session, "user/chat", body=write, if_none_match="*").code == "revision_mismatch"
    assert [entry.data for entry in call(sessions.list_entries, "user/chat").entries] == [{"role": "user"}, "hello"]
    assert call(sessions.latest_entry, "user/chat").data == "hello"
    assert call(sessions.get_session, "user/chat").state["a"] == 1
    assert call(sessions.list_sessions).sessions == ["user/chat"]
    assert call(sessions.list_sessions, detail=True, state=True).sessions[0]["state"]["a"] == 1
    assert call(sessions.search_sessions, text="hello").matches[0].index == 1
    assert len(call(sessions.stream_session, "user/chat")) == 2
    call(sessions.fork_session, "user/chat", body=models.Fork(to="copy"))
    assert call(sessions.trim_session, "copy", before=1).removed == 1
    assert call(sessions.append_entry, "steps", body=models.Append(output_heap="h", code="x")).index == 0
    assert call(sessions.delete_session, "user/chat").deleted


def use_heaps():
    contents = BINARY * 1000
    assert call(heaps.put_heap, "first", body=File(BytesIO(contents))).size == len(contents)
    assert call(heaps.get_heap, "first").payload.read() == contents
    assert call(heaps.get_heap, "first", range_="bytes=1-2").payload.read() == BINARY[1:3]
    assert call(heaps.compose_heap, "both", body=models.Compose(parts=["first"] * 2)).size == 2 * len(contents)
    assert call(heaps.set_tags, "both", body=models.Tags.from_dict({"env": "prod"})).tags["env"] == "prod"
    assert [each.heap for each in call(heaps.query_heaps, tag=["env=prod"]).results] == ["both"]
    assert call(heaps.delete_heap, "first").deleted


def use_leases():
    token = call(leases.acquire_lease, "job", body=models.Acquire(owner="me", ttl=600)).token
    assert call(leases.acquire_lease, "job", body=models.Acquire(owner="you", ttl=600)).owner == "me"
    assert call(leases.renew_lease, "job", body=models.Renew(token=token)).token == token
    assert call(leases.get_lease, "job").owner == "me"
    assert call(keys.put_key, "held", body=File(BytesIO(b"v")), if_lease=f"job;{token}").revision
    assert [each.name for each in call(leases.list_leases).leases] == ["job"]
    assert call(leases.release_lease, "job", token=token).deleted
    assert call(keys.put_key, "held", body=File(BytesIO(b"v")), if_lease=f"job;{token}").code == "lease_lost"


use_keys()
use_sessions()
use_heaps()
use_leases()
