"""The REST API for the contents of heaps."""

import pytest
from testbed.support.callers import api, refusal
from testbed.support.heaps import MIB, compose, delete, expect, get, noise, put, repr_digest, sha256, store

both_ways = pytest.mark.parametrize("data", [b"small", noise(1)], ids=["whole", "in parts"])


@pytest.mark.smoke
def test_every_node_serves_what_one_has_taken(started_cluster):
    cluster = started_cluster("--max-value-size=1KiB")
    for number, size in enumerate([0, 1, 65536, 65537, MIB // 2, 2 * MIB + 1]):
        data = noise(size, size)
        written = put(cluster.nodes[number % 3], size, data, {"Content-Type": "image/png"})
        assert written.status == 201
        assert written.json() == {"revision": written.revision, "size": size, "digest": sha256(data)}
        told = {"content-length": str(size), "content-type": "image/png", "repr-digest": repr_digest(data)}
        for node in cluster.nodes:
            with api(node).connection() as client:
                head, whole = (client.request(method, f"/v1/heaps/{size}") for method in ("HEAD", "GET"))
            assert (sha256(whole.body), whole.revision) == (sha256(data), written.revision)
            assert head.headers.items() >= told.items() and whole.headers.items() >= told.items()


@both_ways
def test_conditions(node, data):
    assert refusal(put(node, "h", data, {"If-Match": '"1"'})) == (412, "precondition_failed")
    first = put(node, "h", data, {"If-None-Match": "*"}).headers["etag"]
    refused = put(node, "h", data, {"If-None-Match": "*"})
    assert (refused.status, refused.headers["etag"]) == (412, first)
    assert get(node, "h", {"If-None-Match": first}).status == 304
    second = put(node, "h", data, {"If-Match": first})
    assert second.status == 200
    assert get(node, "h", {"If-Match": first}).status == 412
    assert delete(node, "h", {"If-Match": first}).status == 412
    assert delete(node, "h", {"If-Match": second.headers["etag"]}).json()["deleted"] is True


@both_ways
def test_a_lease_fences_every_change(node, data):
    token = api(node).ask("PUT", "/v1/leases/task", json={"owner": "w", "ttl": 600}).json()["token"]
    fence = {"If-Lease": f"task;{token}"}
    assert put(node, "h", data, fence).status == 201
    assert put(node, "h", data, {"End-Lease": f"task;{token}"}).status == 200
    assert put(node, "h", data + b"late", fence).code == "lease_lost"
    assert compose(api(node), "h", "h", "h", headers=fence).code == "lease_lost"
    assert delete(node, "h", fence).code == "lease_lost"
    expect(node, "h", data)


@both_ways
def test_a_repetition_gets_the_first_answer(node, data):
    once = {"Idempotency-Key": "once", "If-None-Match": "*"}
    first = put(node, "h", data, once)
    assert first.status == 201
    store(node, "h", b"later")
    assert put(node, "h", data, once) == first
    assert put(node, "h", data[::-1], once).status == 422
    expect(node, "h", b"later")


@both_ways
def test_a_digest_is_checked(node, data):
    assert refusal(put(node, "h", data, {"Repr-Digest": repr_digest(b"other")})) == (400, "digest_mismatch")
    for malformed in ["sha-256=:AAAA:", "sha-256=", "md5=:AAAA:", ":"]:
        assert refusal(put(node, "h", data, {"Repr-Digest": malformed})) == (400, "invalid_digest")
    assert get(node, "h").status == 404
    assert put(node, "h", data, {"Repr-Digest": repr_digest(data)}).status == 201


def test_ranges(node):
    data = store(node, "h")
    size, huge = len(data), 10**30
    for asked, start, end in [
        ("0-0", 0, 1),
        (f"7-{size - 8}", 7, size - 7),
        (f"{size - 1}-", size - 1, size),
        ("-10", size - 10, size),
        (f"5-{huge}", 5, size),
        (f"-{huge}", 0, size),
    ]:
        answer = get(node, "h", {"Range": f"bytes={asked}"})
        assert (answer.status, answer.headers["content-range"]) == (206, f"bytes {start}-{end - 1}/{size}")
        assert sha256(answer.body) == sha256(data[start:end])
    for beyond in [f"{size}-", f"{huge}-", "-0"]:
        assert refusal(get(node, "h", {"Range": f"bytes={beyond}"})) == (416, "invalid_range")
    for ignored in ["bytes=5-1", "bytes=0-1,4-5", "bytes=-", "lines=1-2"]:
        assert get(node, "h", {"Range": ignored}).status == 200
    for tag, status in [(answer.headers["etag"], 206), ('"1"', 200)]:
        assert get(node, "h", {"Range": "bytes=0-0", "If-Range": tag}).status == status


def test_compose_moves_no_byte(started_node):
    node = started_node("--max-heap-size=6MiB")
    large, small = store(node, "large"), store(node, "small", b"small")
    assert compose(api(node), "copy", "large").json()["digest"] == sha256(large)
    assert compose(api(node), "joined", "large", "small", "large").json()["digest"] is None
    assert node.disk_bytes("contents") == len(large + small)
    assert refusal(compose(api(node), "joined", "joined", "large")) == (413, "heap_too_large")
    assert refusal(compose(api(node), "joined", "small", "absent")) == (404, "no_contents")
    assert refusal(compose(api(node), "joined")) == (400, "invalid_parts")
    expect(node, "joined", large + small + large)


def test_tags_and_contents_are_listed_and_deleted_together(node):
    def listed(query):
        return [each["heap"] for each in api(node).ask("GET", f"/v1/heaps?{query}").json()["results"]]

    for heap in ("both", "tagged"):
        api(node).ask("PUT", f"/v1/heaps/{heap}/tags", json={"k": "v"})
    for heap in ("both", "plain%2F1"):
        store(node, heap, b"x")
    assert refusal(get(node, "tagged")) == (404, "no_contents")
    assert listed("") == ["both", "tagged"]
    assert listed("contents=true") == ["both", "plain/1"]
    assert listed("contents=true&tag=k=v") == listed("contents=true&limit=1") == ["both"]
    assert listed("contents=true&prefix=p") == listed("contents=true&start_after=both") == ["plain/1"]
    assert [delete(node, heap).json()["deleted"] for heap in ("both", "tagged", "both")] == [True, True, False]
    assert refusal(get(node, "both")) == (404, "not_found")
    assert listed("") == []


def test_a_watch_tells_of_contents(node, spawn):
    watch = spawn(*api(node).curl("/v1/watch?heaps=h"))
    watch.wait_for("text/event-stream")
    store(node, "other", b"x")
    store(node, "h", b"four")
    delete(node, "h")
    for text in ["event: heap_write", '"heap":"h","size":4', "event: heap_delete"]:
        watch.wait_for(text)
    assert "other" not in watch.output


def test_a_stored_page_does_not_run_in_the_nodes_origin(node):
    put(node, "page", "<script></script>", {"Content-Type": "text/html"})
    headers = get(node, "page").headers
    assert (headers["content-security-policy"], headers["x-content-type-options"]) == ("sandbox", "nosniff")
