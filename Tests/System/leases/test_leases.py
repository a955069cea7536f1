"""Leases and keys that expire, on a node that measures their time."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from testbed.support.callers import api
from testbed.support.waiting import eventually


@pytest.mark.smoke
def test_who_waits_gets_the_lease_when_it_ends(node):
    client = api(node)

    def acquire(**more):
        return client.ask("PUT", "/v1/leases/a", json={"owner": "w", "ttl": 60} | more)

    def revision():
        return client.ask("GET", "/v1/kv?limit=1").json()["revision"]

    token = acquire().json()["token"]
    assert acquire(wait=0.01).status == 409
    before = revision()
    with ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(acquire, wait=60)
        eventually("the other to have asked", lambda: revision() > before)
        assert not waiting.done()
        assert client.ask("DELETE", f"/v1/leases/a?token={token:d}").status == 200
        other = waiting.result().json()["token"]
    assert other > token
    assert client.ask("GET", f"/v1/leases/a?after={token}&wait=60").json()["token"] == other


@pytest.mark.smoke
def test_keys_expire_and_the_feed_says_so(node, spawn):
    client = api(node)
    feed = spawn(*client.curl("/v1/watch?prefix=&sessions=&heaps=&from_revision=1"))
    assert client.put("short?ttl=1", "x").status == 201
    entry = {"output_heap": "h", "code": "print(1)", "tags": {"k": "v"}}
    assert client.ask("POST", "/v1/sessions/s/entries", json=entry).status == 201
    feed.wait_for('"code":"print(1)"')
    feed.wait_for('{"heap":"h","tags":{"k":"v"}')
    feed.wait_for('{"key":"short","expired":true')
    assert client.get("short").status == 404


def test_keys_written_anew_leave_the_others_of_their_transaction_their_time(node_clock, node, spawn):
    """They have one countdown, which is not over with the first of them that is looked at."""
    client = api(node)
    feed = spawn(*client.curl("/v1/watch?prefix="))
    feed.wait_for("revision")
    puts = [{"put": {"key": key, "value": "1"}} for key in "abc"]
    with node_clock.slowed():
        assert client.ask("POST", "/v1/txn?ttl=1", json={"then": puts}).status == 200
        assert [client.put(f"{key}?ttl=600", "2").status for key in "ac"] == [200, 200]
    assert client.put("later?ttl=2", "1").status == 201
    last = '{"key":"later","expired":true'
    feed.wait_for(last)
    assert '{"key":"b","expired":true' in feed.output.partition(last)[0]
    assert (client.get("a").text, client.get("b").status) == ("2", 404)
