"""Only raftd's own response about the very thing that was requested means that it is absent."""

import json
from collections.abc import Callable, Iterator
from dataclasses import replace

import pytest
from raftd import Client, NotFound, Put, Unavailable, WrongAddress
from servers import Request, Response, forward, serving
from testbed.node import Node
from testbed.ports import free_ports
from virtual import hastened

NAME = "addresses/ä b"
CALLS: dict[str, Callable[[Client], object]] = {
    "get": lambda client: client.get(NAME),
    "latest": lambda client: client.session(NAME).latest(),
    "session info": lambda client: client.session(NAME).info(),
    "holder": lambda client: client.holder(NAME),
    "heap info": lambda client: client.heaps[NAME].info(),
    "heap read": lambda client: client.heaps[NAME].read(),
    "tags": lambda client: client.heaps[NAME].tags(),
    "list": lambda client: list(client.list(NAME)),
    "entries": lambda client: list(client.session(NAME).entries()),
    "watch": lambda client: next(client.watch(NAME, from_revision=1)),
    "put": lambda client: client.put("addresses/written", "") > 0,
    "transaction": lambda client: client.transaction([], [Put("addresses/written", "")]).succeeded,
    "upload": lambda client: client.heaps["addresses/written"].write(bytes(70_000)).size,
}
WRITES = ["put", "transaction", "upload"]
EMPTY: dict[str, object] = {
    "entries": [],
    "next": None,
    "tags": {},
    "revision": 1,
    "succeeded": True,
    "size": 0,
    "digest": None,
}
FOREIGN = {
    "not found": Response(404, {"content-type": "text/html"}, b"<html>"),
    "not found in JSON": Response(404, {}, b'{"error": "no", "code": "not_found"}'),
    "page": Response(200, {"etag": '"1"'}, b"<html>"),
    "look-alike": Response(200, {"etag": '"1"'}, json.dumps(EMPTY).encode()),
    "redirect": Response(301, {"location": "https://raftd.example"}),
}
PATHS = ["/mcp", "/v1", "/ui/", "/v1/kv/x", "/v3", "/api"]


@pytest.fixture(scope="module")
def expected(node: Node) -> Iterator[dict[str, object]]:
    """The results of CALLS at the right address, where everything exists."""
    with Client(node.url) as client, client.lease(NAME, ttl=600):
        client.put(NAME, "value")
        client.session(NAME).append("code", NAME, tags={"kind": "test"})
        client.heaps[NAME].write(b"contents")
        yield {name: call(client) for name, call in CALLS.items()}


@pytest.fixture(params=["cluster port", *PATHS, *FOREIGN])
def wrong(request: pytest.FixtureRequest, node: Node) -> Iterator[tuple[str, str]]:
    """A wrong address, and what the error must say."""
    if request.param in FOREIGN:
        with serving(lambda _: FOREIGN[request.param]) as url:
            yield url, "redirects to https://raftd.example" if request.param == "redirect" else "client port"
    else:
        yield (
            node.url + request.param if request.param in PATHS else f"http://{node.cluster_address}",
            f" {node.url}\\.$",
        )


def test_a_wrong_address_is_an_error_that_names_the_right_one(node: Node, wrong: tuple[str, str]) -> None:
    url, advice = wrong
    with Client(url) as client:
        for name, call in CALLS.items():
            with pytest.raises(WrongAddress, match=advice) as caught:
                call(client)
            # A proxy that blocks the check may have forwarded the write.
            assert caught.value.outcome_unknown == (name in WRITES and "status 404 did not" in str(caught.value))
    with Client(node.url) as client:
        assert list(client.list("x/")) == []


def test_calls_fail_over_from_a_wrong_address(
    node: Node, wrong: tuple[str, str], expected: dict[str, object], caplog: pytest.LogCaptureFixture
) -> None:
    with Client(wrong[0], node.url) as client:
        [right] = [each for each in client._transport.cluster._nodes._nodes if each.url == node.url]
        for name, call in CALLS.items():
            # The wrong address comes first.
            for each in client._transport.cluster._nodes._nodes:
                each.ready_at = 1.0 if each is right else 0.0
            assert call(client) == expected[name]
    assert caplog.text.count("Failing over") == 1


def test_an_outage_names_the_wrong_address_too(node: Node) -> None:
    dead = f"http://127.0.0.1:{free_ports(1)[0]}"
    with hastened(Client(dead, node.url + "/mcp")) as client, pytest.raises(Unavailable, match="wrong address"):
        client.get(NAME)


def assert_all_absent(client: Client, name: str) -> None:
    session, heap = client.session(name), client.heaps[name]
    assert [client.get(name), session.latest(), session.info(), client.holder(name), heap.info()] == [None] * 5
    with pytest.raises(NotFound):
        heap.read()


def test_an_address_is_not_probed(node: Node, expected: dict[str, object]) -> None:
    paths = []

    def respond(request: Request) -> Response:
        paths.append(request.path)
        return forward(request, node.url)

    with serving(respond) as url, Client(url) as client:
        assert all(CALLS[name](client) for name in WRITES) and len(paths) == len(WRITES)
        for name in ("missing", "missing/ä b+%2F?", ".."):
            assert_all_absent(client, name)
    assert len(paths) == len(WRITES) + 3 * 6


@pytest.mark.parametrize("first", CALLS)
def test_an_older_node_gets_one_error_and_at_most_one_write(
    node: Node, expected: dict[str, object], first: str
) -> None:
    def respond(request: Request) -> Response:
        methods.append(request.method)
        is_stream = request.path.startswith("/v1/watch")
        response = Response(200, {"raftd-version": ""}) if is_stream else forward(request, node.url)
        if is_old:
            del response.headers["raftd-version"]
        return response

    methods: list[str] = []
    is_old = True
    with serving(respond) as url, Client(url) as client:
        for position, name in enumerate([first, *CALLS]):
            with pytest.raises(WrongAddress, match="upgrade the servers first") as caught:
                CALLS[name](client)
            assert caught.value.outcome_unknown == (position == 0 and name in WRITES)
        assert set(methods[2:]) == {"GET"}
        is_old = False
        assert client.get(NAME) == expected["get"]


def test_a_proxy_may_serve_raftd_under_a_path(node: Node, expected: dict[str, object]) -> None:
    def respond(request: Request) -> Response:
        return forward(replace(request, path=request.path.removeprefix("/store")), node.url)

    with serving(respond) as url, Client(url + "/store") as client, Client(url + "/store/v1") as too_deep:
        assert client.get(NAME) == expected["get"]
        assert_all_absent(client, "missing")
        with pytest.raises(WrongAddress, match=f"Use {url}/store\\.$"):
            too_deep.get(NAME)


def test_a_gateway_may_block_some_routes(node: Node, expected: dict[str, object]) -> None:
    def respond(request: Request) -> Response:
        return forward(request, node.url) if request.path.startswith(("/v1/kv/", "/v1/leases/")) else Response(404)

    with serving(respond) as url, Client(url) as client:
        assert (client.get(NAME), client.get("missing")) == (expected["get"], None)
        with pytest.raises(WrongAddress):
            client.heaps[NAME].info()


@pytest.mark.parametrize("instead", ["/v1/kv/another", "/v1/sessions/addresses", "/nowhere"])
def test_the_absence_of_something_else_does_not_count(node: Node, instead: str) -> None:
    def respond(request: Request) -> Response:
        return forward(replace(request, path=request.path.replace("/v1/kv/addresses", instead)), node.url)

    error = NotFound if instead == "/nowhere" else WrongAddress
    with serving(respond) as url, Client(url) as client, pytest.raises(error):
        client.get("addresses")


@pytest.mark.parametrize("name", ["not found", "page", "redirect"])
def test_an_address_may_change_hands(node: Node, name: str) -> None:
    foreign: list[Response] = []
    with serving(lambda request: foreign[0] if foreign else forward(request, node.url)) as url, Client(url) as client:
        client.put("addresses/written", "")
        foreign.append(FOREIGN[name])
        for call in ("heap info", "list", "get", "put"):
            with pytest.raises(WrongAddress):
                CALLS[call](client)


@pytest.mark.parametrize(
    ("announced", "advised"),
    [
        ("raftd.example:80", "http://raftd.example:80"),
        ("http://raftd.example:443", "http://raftd.example:443"),
        ("https://raftd.example:443", "https://raftd.example:443"),
        ("[2001:db8::1]:8001", "http://[2001:db8::1]:8001"),
        ("https://[2001:db8::1]:8001", "https://[2001:db8::1]:8001"),
        ("https://0.0.0.0:8001", "https://127.0.0.1:8001"),
    ],
)
def test_a_cluster_port_leads_to_the_advertised_address(node: Node, announced: str, advised: str) -> None:
    members = {"asked": "a", "members": [{"node_id": "a", "client_address": announced}]}

    def respond(request: Request) -> Response:
        if request.path == "/v1/cluster":
            return Response(200, {}, json.dumps(members).encode())
        return forward(request, f"http://{node.cluster_address}")

    with serving(respond) as url, Client(url) as client, pytest.raises(WrongAddress) as raised:
        client.get(NAME)
    assert str(raised.value).endswith(f" {advised}.")


def test_a_proxy_that_decodes_names_is_named_and_nothing_seems_absent(node: Node, expected: dict[str, object]) -> None:
    def decode(request: Request) -> Response:
        return forward(replace(request, path=request.path.replace("%2F", "/")), node.url)

    with serving(decode) as url, Client(url) as client:
        session = client.session(NAME)
        calls: list[Callable[[], object]] = [session.info, session.read, session.delete, session.write]
        for call in calls:
            with pytest.raises(WrongAddress, match="proxy has decoded"):
                call()
