"""Every kind of data, written through every API and removed in every way.

Each function is a generator: it writes, yields, and removes. Its name is part of its markers.
"""

from base64 import b64encode
from contextlib import closing
from functools import partial
from uuid import uuid4

from testbed.support import etcd
from testbed.support.callers import api
from testbed.support.grpc import OK, PUT, Channel, request
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually

REMOVALS = []
PADDING = "." * 500
"""A few hundred such messages fill several blocks of a log."""


def removal(function):
    REMOVALS.append(function)
    return function


class User:
    """Makes markers, and remembers its writes so that it can retry them."""

    def __init__(self, node, name):
        self.node = node
        self.name = name
        self.markers = {"GONE": set(), "KEPT": set()}
        self.retries = []
        self.gone = partial(self._marker, "GONE")
        self.kept = partial(self._marker, "KEPT")
        self.mcp_headers = {"Accept": "application/json, text/event-stream"}

    def _marker(self, kind):
        marker = f"{kind}-{self.name}-{len(self.markers[kind]):03}"
        self.markers[kind].add(marker)
        return marker

    def send(self, method, path, body=None, headers=None, status=(200, 201), **fields):
        headers = {"Idempotency-Key": uuid4().hex} | (headers or {})
        ask = partial(api(self.node).ask, method, f"/v1/{path}", body, headers, fields or None)
        answer = ask()
        assert answer.status in status, answer
        self.retries.append((ask, answer))
        return answer.json()

    def log(self, name, *messages, **fields):
        appends = {"append": [{"data": data} for data in messages]} if messages else {}
        return self.send("POST", f"sessions/{name}", **appends, **fields)

    def lease(self, name, owner, ttl=3600, **fields):
        return self.send("PUT", f"leases/{name}", owner=owner, ttl=ttl, **fields)["token"]

    def etcd(self, path, **fields):
        encoded = {name: value.encode() if isinstance(value, str) else value for name, value in fields.items()}
        answer = etcd.call(api(self.node), path, **encoded)
        assert answer.status == 200, answer
        return answer.json()

    def mcp(self, method, **params):
        call = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
        answer = api(self.node).ask("POST", "/mcp", headers=self.mcp_headers, json=call)
        assert answer.status == 200 and '"result"' in answer.text and '"isError":true' not in answer.text, answer
        return answer

    def begin_mcp(self):
        hello = {"protocolVersion": "2025-06-18", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}}
        self.mcp_headers["Mcp-Session-Id"] = self.mcp("initialize", **hello).headers["mcp-session-id"]

    def tool(self, tool, **arguments):
        return self.mcp("tools/call", name=tool, arguments=arguments | {"idempotency_key": uuid4().hex})

    def wait_absent(self, path):
        eventually(f"{path} to expire", lambda: self.node.get(f"/v1/{path}").status == 404)


def put(key, value):
    return {"put": {"key": key, "value": value}}


@removal
def keys(user):
    deleted, prefix, overwritten, expiring = user.gone(), user.gone(), user.kept(), user.gone()
    for target in deleted, f"{prefix}/a", f"{prefix}/b", overwritten, f"{expiring}?ttl=1":
        user.send("PUT", f"kv/{target}", user.gone())
    yield
    user.send("DELETE", f"kv/{deleted}")
    user.send("DELETE", f"kv?prefix={prefix}")
    user.send("PUT", f"kv/{overwritten}", user.kept())
    user.wait_absent(f"kv/{expiring}")


@removal
def transactions(user):
    first, second = user.gone(), user.gone()
    user.send("POST", "txn", then=[put(first, user.gone())], **{"else": [put(user.gone(), user.gone())]})
    user.log("with-keys", user.kept(), keys=[put(second, user.gone())])
    user.send("POST", "txn", then=[put("written", user.kept()), *({"get": {"key": key}} for key in (first, second))])
    yield
    user.send("POST", "txn", then=[{"delete": {"key": first}}])
    user.log("with-keys", user.kept(), keys=[{"delete": {"key": second}}])


@removal
def rejected_writes(user):
    """Some of their outcomes name what was in the way."""
    stale = {"headers": {"If-Match": '"1"'}, "status": [412]}
    user.send("PUT", f"kv/{user.gone()}", user.gone(), **stale)
    user.log(user.gone(), user.gone(), **stale)
    user.send("PUT", "kv/fenced", user.gone(), {"If-Lease": f"{user.gone()};1"}, [412])
    step = partial(user.send, "POST", "sessions/contested/entries")
    step(code="", output_heap=user.gone())
    step(code=user.gone(), output_heap="heap", expected_head=user.gone(), status=[409, 412])
    token = user.lease("contested", user.gone(), value=user.gone())
    user.send("PUT", "leases/contested", owner="other", ttl=60, status=[409])
    # A rejected acquisition is not remembered.
    user.retries.pop()
    yield
    user.send("DELETE", "sessions/contested")
    user.send("DELETE", f"leases/contested?token={token}")


@removal
def leases(user):
    names = released, ended = user.gone(), user.gone()
    tokens = {name: user.lease(name, user.gone(), value=user.gone()) for name in names}
    for name, token in tokens.items():
        user.send("PUT", f"kv/{user.gone()}?lease={name}%3B{token}", user.gone())
    expiring = user.gone()
    user.lease(expiring, user.gone(), ttl=1, value=user.gone())
    yield
    user.send("DELETE", f"leases/{released}?token={tokens[released]}")
    user.send("PUT", "kv/result", user.kept(), {"End-Lease": f"{ended};{tokens[ended]}"})
    user.wait_absent(f"leases/{expiring}")


@removal
def keys_of_live_leases(user):
    token = user.lease("held", user.kept(), value=user.kept())
    keys = attached, timed, of_etcd = user.gone(), user.gone(), user.gone()
    for key in attached, user.kept():
        user.send("PUT", f"kv/{key}?lease=held%3B{token}", "")
    user.send("PUT", f"kv/{timed}?ttl=3600", user.gone())
    user.etcd("lease/grant", ID=1, TTL=3600)
    user.etcd("kv/put", key=of_etcd, value=user.gone(), lease=1)
    yield
    for key in keys:
        user.send("DELETE", f"kv/{key}")


@removal
def logs(user):
    names = deleted, by_prefix, expiring, recreated = user.gone(), user.gone(), user.gone(), user.kept()
    for name in names:
        step = {field: user.gone() for field in ("input_heap", "output_heap", "output_fs", "code")}
        user.send("POST", f"sessions/{name}/entries", **step, meta={user.gone(): user.gone()})
        user.log(name, append=[{"id": user.gone(), "data_text": user.gone()}], set={user.gone(): user.gone()})
        user.log(name, user.gone(), close={"reason": user.gone()})
    yield
    user.log(expiring, ttl=1)
    user.send("DELETE", f"sessions/{deleted}")
    user.send("DELETE", f"sessions?prefix={by_prefix}")
    user.send("DELETE", f"sessions/{recreated}")
    user.log(recreated, user.kept())
    user.wait_absent(f"sessions/{expiring}")


@removal
def states(user):
    unset = user.gone()
    user.log("state", set={unset: user.gone(), "replaced": user.gone(), user.kept(): user.kept()})
    yield
    user.log("state", unset=[unset], set={"replaced": user.kept()})


@removal
def cuts(user):
    """Within the open block, and within full ones."""
    for count in 1, 101:
        user.log(f"cut{count}", *(each() + PADDING for each in (user.gone, user.kept, user.gone) for _ in range(count)))
    user.send("POST", "sessions/emptied/entries", code=user.gone(), output_heap=user.gone())
    yield
    for count in 1, 101:
        user.send("DELETE", f"sessions/cut{count}/entries?before={count}")
        user.log(f"cut{count}", truncate=2 * count)
    user.log("emptied", truncate=0)


@removal
def forks(user):
    """Two forks keep both ends of a block, and nobody its middle."""
    user.log("source", *((user.gone if 101 <= at < 103 or at > 250 else user.kept)() + PADDING for at in range(400)))
    deleted = user.gone()
    for name, through in ("front", 100), ("back", 250), (deleted, 399):
        user.send("POST", "sessions/source/fork", to=name, through=through)
    user.log(deleted, user.gone())
    yield
    user.send("DELETE", "sessions/back/entries?before=103")
    for name in "source", deleted:
        user.send("DELETE", f"sessions/{name}")


@removal
def stages(user):
    discarded, deleted = user.gone(), user.gone()
    for name in "replaced", deleted:
        user.log(name, user.gone())
    for name, data in ("replaced", user.kept()), (discarded, user.gone()), (deleted, user.gone()):
        user.send("POST", f"sessions/{name}/stage", id="s", append=[{"data": data}])
    yield
    user.log("replaced", truncate=0, staged={"id": "s", "count": 1})
    user.send("DELETE", f"sessions/{discarded}/stage?id=s")
    user.send("DELETE", f"sessions/{deleted}")


@removal
def replies(user):
    lease = user.gone()
    claim = f"{lease};{user.lease(lease, user.gone())}"
    user.log("reply", user.kept(), user.gone(), writer=True, headers={"If-Lease": claim})
    yield
    user.log("reply", truncate=1, writer=True, close={"reason": user.kept()}, headers={"End-Lease": claim})


@removal
def heaps(user):
    deleted, overwritten, shared, composed = user.gone(), user.kept(), user.gone(), user.gone()
    for name in deleted, overwritten:
        user.send("PUT", f"heaps/{name}", user.gone(), {"Content-Type": f"text/plain; name={user.gone()}"})
    user.send("PUT", f"heaps/{shared}", user.kept())
    user.send("POST", f"heaps/{composed}/compose", parts=[deleted, shared])
    user.send("POST", "heaps/copy/compose", parts=[shared])
    yield
    user.send("PUT", f"heaps/{overwritten}", user.kept())
    for name in deleted, shared, composed:
        user.send("DELETE", f"heaps/{name}")


@removal
def bulky_heaps(user):
    """More chunks than a backup requests concurrently, and more bytes than a pipe holds."""
    for number in range(40):
        user.send("PUT", f"heaps/bulky{number}", user.gone() + PADDING * 20)
    yield
    for number in range(40):
        user.send("DELETE", f"heaps/bulky{number}")
    user.retries.clear()


@removal
def tags(user):
    tag, untagged, deleted = user.gone(), user.gone(), user.gone()
    for name in "replaced", "patched", untagged, deleted:
        user.send("PUT", f"heaps/{name}/tags", **{tag: user.gone()})
        user.send("PATCH", f"heaps/{name}/tags", color=user.gone())
    user.send("POST", "sessions/tagging/entries", code="", output_heap="replaced", tags={user.gone(): user.gone()})
    yield
    user.send("PUT", "heaps/replaced/tags", **{user.kept(): user.kept()})
    user.send("PATCH", "heaps/patched/tags", color=user.kept(), **{tag: None})
    user.send("DELETE", f"heaps/{untagged}/tags")
    user.send("DELETE", f"heaps/{deleted}")


@removal
def mcp(user):
    name, unsubscribed = user.gone(), f"heap:///{user.gone()}"
    user.begin_mcp()
    user.tool("put_key", key=name, value=user.gone())
    user.tool("write_session", session=name, append=[{"data": user.gone()}], set={"a": user.gone()})
    user.tool("append_session_entry", session="tools", output_heap="heap", code=user.gone())
    user.tool("write_session", session="tools", append=[{"data": user.kept()}])
    user.tool("merge_heap_tags", heap=name, tags={user.gone(): user.gone()})
    user.tool("write_heap", heap="tools", text=user.gone())
    user.tool("acquire_lease", name=name, owner=user.gone(), value=user.gone(), ttl=3600)
    user.mcp("resources/subscribe", uri=unsubscribed)
    yield
    user.tool("delete_key", key=name)
    user.tool("delete_sessions", session=name)
    user.tool("trim_session", session="tools", before=1)
    user.tool("delete_heap_tags", heap=name)
    user.tool("write_heap", heap="tools", text=user.kept())
    user.tool("release_lease", name=name, token=user.node.get(f"/v1/leases/{name}").json()["token"])
    user.mcp("resources/unsubscribe", uri=unsubscribed)


@removal
def mcp_sessions(user):
    user.mcp_headers["X-MCP-Session-Id"] = user.gone()
    user.begin_mcp()
    user.mcp("resources/subscribe", uri=f"session:///{user.gone()}")
    yield
    assert api(user.node).ask("DELETE", "/mcp", headers=user.mcp_headers).status in (200, 204)


@removal
def tokens(user):
    """Removed at once, since the other users have none."""
    admin = require_tokens(user.node)
    revoked = user.gone()
    new_caller(admin, revoked, write=[f"kv/{user.gone()}"])
    new_caller(admin, user.gone(), read=[f"sessions/{user.gone()}"])
    assert admin.ask("DELETE", f"/v1/tokens/{revoked}").status == 200
    assert admin.ask("DELETE", "/v1/tokens?confirm=open").status == 200
    yield


@removal
def etcd_leases(user):
    for lease, ttl in (2, 3600), (3, 8), (4, 3600):
        user.etcd("lease/grant", ID=lease, TTL=ttl)
    expiring = user.gone()
    user.etcd("kv/put", key=expiring, value=user.gone(), lease=3)
    user.etcd("kv/put", key=user.gone(), value=user.gone(), lease=2)
    lock = user.etcd("lock/lock", name=user.gone(), lease=4)
    campaign = user.etcd("election/campaign", name=user.gone(), value=user.gone(), lease=4)
    yield
    user.etcd("lease/revoke", ID=2)
    assert etcd.call(api(user.node), "lock/unlock", key=lock["key"]).status == 200
    user.etcd("election/resign", leader=campaign["leader"])
    user.wait_absent(f"kv/{expiring}")


@removal
def etcd_keys(user):
    """The last removal, so that the newest revision has a deleted name and a previous value."""
    keys = overwritten, in_transaction, deleted = user.kept(), user.gone(), user.gone()
    with closing(Channel(user.node)) as channel:
        for key in keys:
            assert channel.ask(PUT, request(key.encode(), user.gone().encode())) == OK
    yield
    user.etcd("kv/put", key=overwritten, value=user.kept(), prev_kv=True)
    key = {"key": b64encode(in_transaction.encode()).decode()}
    user.etcd("kv/txn", success=[{"request_range": key}, {"request_delete_range": key | {"prev_kv": True}}])
    user.etcd("kv/deleterange", key=deleted, range_end=f"{deleted}~", prev_kv=True)
