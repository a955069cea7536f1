"""Every kind of response returns text unchanged, whatever its length.

Swift stores a string of up to 15 bytes inline, and optimized code has read it from a released stack frame.
"""

import base64
from string import ascii_lowercase

import pytest
from testbed.support.callers import api
from testbed.support.etcd import call
from testbed.support.grpc import request
from testbed.support.waiting import eventually

LENGTHS = [*range(1, 18), 31, 32, 33, 64]
MCP = {"Accept": "application/json, text/event-stream"}


@pytest.fixture
def texts(random):
    return sorted("".join(random.choices(ascii_lowercase, k=length)) for length in LENGTHS)


def asker(node):
    def ask(method, target, document=None, headers=None):
        answer = api(node).ask(method, target, json=document, headers=headers)
        assert answer.status < 300, answer
        return answer.json()

    return ask


def field(name, documents):
    return sorted(document[name] for document in documents)


def test_rest(node, texts):
    ask = asker(node)
    for text in texts:
        ask("POST", "/v1/txn", {"then": [{"put": {"key": f"kv/{text}", "value": text}}]})
        assert api(node).get(f"kv/{text}").text == text
        ask("POST", f"/v1/sessions/{text}", {"append": [{"id": text, "data": {text: text}}]})
        (entry,) = ask("GET", f"/v1/sessions/{text}/entries?fields=id,data")["entries"]
        assert entry == {"id": text, "data": {text: text}}
        assert ask("PUT", f"/v1/heaps/{text}/tags", {text: text})["tags"] == {text: text}
        ask("PUT", f"/v1/leases/{text}", {"owner": text, "ttl": 600, "value": text})
        ask("POST", f"/v1/queues/{text}/jobs", {"jobs": [{"id": text, "data": text}]})
    assert field("value", ask("GET", "/v1/kv?prefix=kv/")["entries"]) == texts
    assert ask("GET", "/v1/sessions")["sessions"] == texts
    assert field("heap", ask("GET", "/v1/heaps")["results"]) == texts
    leases = ask("GET", "/v1/leases")["leases"]
    assert field("name", leases) == field("owner", leases) == field("value", leases) == texts
    assert field("name", ask("GET", "/v1/queues")["queues"]) == texts
    for text in texts:
        (job,) = ask("POST", f"/v1/queues/{text}/claim", {"worker": text})["jobs"]
        assert (job["id"], job["data"]) == (text, text)
        assert ask("GET", f"/v1/queues/{text}/jobs/{text}")["worker"] == text


def test_errors(node, texts):
    for text in texts:
        answer = api(node).ask("POST", "/v1/txn", json={f"_{text}": 1})
        assert (answer.code, f"_{text}" in answer.json()["error"]) == ("invalid_txn", True), answer


def test_events(node, texts, spawn):
    for text in texts:
        api(node).put(text, text)
    stream = spawn(*api(node).curl("/v1/watch?prefix=&from_revision=1"))
    for text in texts:
        stream.wait_for(f'"key":"{text}","value":"{text}"')


def test_mcp(node, texts):
    for text in texts:
        hello = {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": text, "version": "1"}}
        message = {"jsonrpc": "2.0", "id": text, "method": "initialize", "params": hello}
        assert f'"id":"{text}"' in api(node).ask("POST", "/mcp", json=message, headers=MCP).text


def test_etcd(node, texts, connect):
    channel = connect(node)
    for text in map(str.encode, texts):
        call(api(node), "kv/put", key=text, value=text)
        (pair,) = call(api(node), "kv/range", key=text).json()["kvs"]
        assert base64.b64decode(pair["key"]) == base64.b64decode(pair["value"]) == text
        stream = channel.start("/etcdserverpb.KV/Range", request(text))
        assert channel.status(stream)[0] == 0
        assert channel.bodies[stream].count(bytes([len(text)]) + text) == 2


def test_the_cluster_describes_its_members(cluster):
    leader = cluster.wait_leader()
    ask, names = asker(leader), sorted(node.node_id for node in cluster.nodes)
    assert field("node_id", ask("GET", "/v1/cluster")["members"]) == names
    assert (ask("GET", "/raft/status")["role"].lower(), leader.status()["leader_id"]) == ("leader", leader.node_id)
    follower = next(node for node in cluster.nodes if node is not leader)
    follower.stop()

    def messages():
        return field("message", ask("GET", "/v1/cluster/timeline")["marks"])

    eventually("the mark of the shutdown", lambda: f"{follower.node_id} shut down" in messages())
