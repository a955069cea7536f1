"""A proxy forwards a write, and then responds with a page of its own. That is no definite failure."""

from uuid import uuid4

import pytest
from javascript_actor import javascript
from raftd import Client, RaftdError
from servers import VERSION, Response, forward, serving

STATUSES = [302, 400, 401, 403, 404, 405, 408, 409, 410, 412, 413, 429, 499, *range(500, 505), 507, 520, 524]
PAGES = [
    ({}, b""),
    ({"content-type": "text/html"}, b"<h1>Something went wrong</h1>"),
    ({"content-type": "text/plain"}, b"upstream connect error or disconnect/reset before headers"),
    ({"content-type": "application/json"}, b'{"error": "upstream failed", "code": 14}'),
]


@pytest.mark.parametrize("language", ["python", pytest.param("javascript", marks=pytest.mark.debian("nodejs"))])
def test_the_outcome_is_unknown(node, language, random, cleanup):
    def respond(request):
        if request.method != "PUT":
            return forward(request, node.url)
        if not pages:
            # This ends the retries without a timeout, and says nothing about the first attempt.
            return Response(403, VERSION, b'{"error": "the token was revoked", "code": "forbidden"}')
        forward(request, node.url)
        return pages.pop()

    def is_unknown(key):
        if run:
            return run("return (await client.put(key, 'value').catch((error) => error)).outcomeUnknown", key=key)
        with Client(proxy) as client, pytest.raises(RaftdError) as caught:
            client.put(key, "value")
        return caught.value.outcome_unknown

    pages = []
    proxy = cleanup.enter_context(serving(respond))
    run = language == "javascript" and cleanup.enter_context(javascript(proxy))
    observer = cleanup.enter_context(Client(node.url))
    definite = []
    for status in STATUSES:
        pages.append(Response(status, *random.choice(PAGES)))
        if not is_unknown(key := uuid4().hex):
            definite.append(status)
        assert observer.get(key)
    assert definite == []
    assert is_unknown("rejected by raftd") is False
