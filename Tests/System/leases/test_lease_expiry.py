"""The remaining time of a lease and its attached keys, as REST reports them."""

from testbed.support.callers import api
from testbed.support.tokens import new_caller, require_tokens
from testbed.support.waiting import eventually

TTL = 600


def acquire(node, name):
    return api(node).ask("PUT", f"/v1/leases/{name}", json={"owner": "w", "ttl": TTL}).json()["token"]


def remaining(node, name, more=""):
    return api(node).ask("GET", f"/v1/leases/{name}?remaining=true{more}").json()["expires_in"]


def test_every_node_reports_the_timer_of_the_leader(steady_cluster):
    leader = steady_cluster.wait_leader()
    follower = next(node for node in steady_cluster.nodes if node is not leader)
    token = acquire(follower, "a")
    eventually("a follower to know the time", lambda: remaining(follower, "a"))
    times = [remaining(node, "a") for node in steady_cluster.nodes * 2]
    assert times == sorted(times, reverse=True)
    assert 0 < times[-1] <= times[0] <= TTL

    # Only the leader sees this renewal. Afterwards `a` outlasts the lease that was granted after it.
    acquire(follower, "b")
    eventually("the timer to run", lambda: remaining(follower, "b") < TTL - 0.1)
    assert api(leader).ask("POST", "/v1/leases/a/renew", json={"token": token}).status == 200
    assert remaining(follower, "a") > remaining(follower, "b") + 0.05

    assert remaining(follower, "a", "&consistency=stale") is None
    assert remaining(follower, "a", "&wait=0") is None
    assert "expires_in" not in api(follower).ask("GET", "/v1/leases/a").json()
    assert api(follower).ask("GET", "/v1/leases/none?remaining=true").status == 404


def test_the_leases_of_keys(node):
    client = api(node)
    assert client.put(f"own?ttl={TTL}", "1").status == 201
    assert 0 < remaining(node, "kv%2Fown") <= TTL
    revision = client.put(f"attached?lease=a;{acquire(node, 'a')}", "1").json()["revision"]
    (lease,) = client.ask("GET", "/v1/leases?keys=true").json()["leases"]
    assert lease["keys"] == [{"key": "attached", "revision": revision}]
    assert "keys" not in client.ask("GET", "/v1/leases").json()["leases"][0]

    assert client.put(f"secret?lease=a;{lease['token']}", "1").status == 201
    narrow = new_caller(require_tokens(node), "narrow", read=["leases/a*", "kv/attached"])
    assert narrow.ask("GET", "/v1/leases?keys=true").json()["leases"] == [lease]
    assert narrow.ask("GET", "/v1/leases/a?remaining=true").json()["expires_in"] > 0
    assert narrow.ask("GET", "/v1/leases/kv%2Fown?remaining=true").status == 403
