"""Sizes, digests and revisions behind a proxy that compresses responses."""

import gzip
from hashlib import sha256

import pytest
from raftd import Client, HeapInfo, KeyValue, Unavailable
from servers import Request, Response, forward, serving
from testbed.node import Node
from virtual import hastened

TEXT = b"a line of text\n" * 1000


def compressed(response: Response, style: str) -> Response:
    headers = response.headers | {"content-encoding": "gzip"}
    del headers["content-length"]
    if tag := headers.get("etag"):
        headers["etag"] = tag[:-1] + '-gzip"' if style == "apache" else f"W/{tag}"
    if style == "apache":
        headers["content-length"] = "20"
    if style == "empty head":
        headers = response.headers | {"content-length": "0"}
        return Response(response.status, headers, response.body)
    return Response(response.status, headers, gzip.compress(response.body))


@pytest.mark.parametrize("style", ["polite", "nginx", "apache", "empty head"])
def test_what_is_read_is_right(node: Node, style: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("raftd._heaps.contents.RANGE_SIZE", 6000)

    def respond(request: Request) -> Response:
        response = forward(request, node.url)
        if style == "polite":
            # Without the header, HTTP allows any encoding.
            is_wanted = request.headers.get("accept-encoding") != "identity"
            return Response(200, {"content-encoding": "br"}, b"?") if is_wanted else response
        return compressed(response, style)

    with serving(respond) as url, Client(url, timeout=50) as client:
        heap = client.heaps["compressed"]
        client.heaps["compressed/too"].write(b"")
        stored = heap.write(TEXT, content_type="text/plain")
        assert heap.info() == HeapInfo(stored.revision, len(TEXT), sha256(TEXT).hexdigest(), heap.name, "text/plain")
        assert (heap.read(), heap.read(5, 9)) == (TEXT, TEXT[5:9])
        revision = client.put("compressed", TEXT)
        assert client.get("compressed") == KeyValue("compressed", TEXT, revision)


def test_an_unknown_encoding_is_named() -> None:
    response = Response(200, {"etag": '"1"', "content-encoding": "br"}, b"?")
    with (
        serving(lambda _: response) as url,
        hastened(Client(url)) as client,
        pytest.raises(Unavailable, match="Content-Encoding br"),
    ):
        client.get("key")
