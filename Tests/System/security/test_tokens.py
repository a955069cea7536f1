"""Which texts are tokens, and which only look like one."""

from testbed.support.callers import api, refusal
from testbed.support.nodes import start
from testbed.support.tokens import Token, new_caller, operator_token
from testbed.support.waiting import eventually


def list_keys(client, headers=None):
    return client.ask("GET", "/v1/kv", headers=headers)


def test_only_the_whole_token_counts(admin, stranger):
    """Consul CVE-2019-8336, rqlite #1488. Neither a word nor what the cluster keeps is a token."""
    token = Token()
    assert token.create("reader", admin, read=["kv/*"]).status == 201
    for scheme in ["Bearer", "bearer"]:
        assert list_keys(stranger, {"Authorization": f"{scheme} {token.text}"}).status == 200
    wrong = ["", "null", "<hidden>", "anonymous", "operator"]
    wrong += [token.id, f"raftd_{token.id}", token.digest, f"raftd_{token.id}_{token.digest[:32]}"]
    wrong += [token.text.upper(), f"{token.text}0", f"{token.text}, x"]
    for line in ["", "Bearer", f"Basic {token.text}", token.text, *(f"Bearer {text}" for text in wrong)]:
        answer = list_keys(stranger, {"Authorization": line})
        assert refusal(answer) == (401, "unauthorized"), line
        assert answer.headers["www-authenticate"] == 'Bearer realm="raftd", error="invalid_token"', line


def test_a_token_stands_once_and_in_its_header(admin, stranger):
    """Consul CVE-2024-10005 and CVE-2024-10006."""
    token = admin.access.token
    twice = {"Authorization": f"Bearer {token}", "authorization": f"Bearer {token}"}
    assert list_keys(stranger, twice).status in (400, 401)
    assert stranger.ask("GET", f"/v1/kv?access_token={token}").status == 401
    assert list_keys(stranger, {"Cookie": f"token={token}"}).status == 401


def test_no_header_says_who_somebody_is(stranger):
    """Nats CVE-2026-33246 and CVE-2026-33223."""
    for name in ["X-Forwarded-User", "X-Remote-User", "X-Raftd-Token", "X-Raftd-Caller", "X-Consul-Token", "From"]:
        assert list_keys(stranger, {name: "administrator"}).status == 401, name
    local = {"X-Forwarded-For": "127.0.0.1", "X-Real-IP": "127.0.0.1", "Forwarded": "for=127.0.0.1"}
    assert list_keys(stranger, local).status == 401


def test_a_token_expires_without_a_write(node_clock, admin):
    """Nats CVE-2020-26892. Nothing is written meanwhile, so no entry tells the time."""
    with node_clock.slowed():
        guest = new_caller(admin, "guest", read=["kv/*"], expires_in=3)
        assert list_keys(guest).status == 200
    eventually("the token to expire", lambda: list_keys(guest).status == 401)


def test_the_first_token_takes_the_one_in_the_data_directory(node):
    """Consul lets whoever is first make the first token."""
    first = Token()
    assert first.create("mine", api(node), admin=True).status == 403
    assert api(node).put("key", "value").status == 201
    assert first.create("mine", api(node, operator_token(node)), admin=True).status == 201
    assert api(node).put("key", "value").status == 401
    assert api(node, first.text).get("key").text == "value"


def test_a_cluster_without_tokens_stays_closed_until_it_is_opened(node, admin, stranger):
    assert admin.ask("DELETE", "/v1/tokens/administrator").json()["deleted"] is True
    assert list_keys(stranger).status == 401
    assert list_keys(admin).status == 401
    operator = api(node, operator_token(node))
    listed = operator.ask("GET", "/v1/tokens").json()
    assert listed["closed"] is True and listed["tokens"] == []
    assert operator.ask("DELETE", "/v1/tokens?confirm=open").status == 200
    assert list_keys(stranger).status == 200


def test_a_token_has_up_to_128_rules(node, admin):
    rules = [f"kv/app{number}/*" for number in range(129)]
    assert "at most 128 rules" in Token().create("many", admin, write=rules).json()["error"]
    assert "63 KiB" in Token().create("long", admin, write=[f"kv/{n:01000}" for n in range(70)]).json()["error"]
    user = new_caller(admin, "user", read=rules[:8], write=rules[8:128])
    for _ in range(2):
        assert [user.put(f"app{number}/key", "value").status // 100 for number in (7, 8, 127, 128)] == [4, 2, 2, 4]
        assert user.get("app7/key").status == 404
        listed = admin.ask("GET", "/v1/tokens").json()["tokens"]
        assert [each["read"] + each["write"] for each in listed if each["name"] == "user"] == [rules[:128]]
        node.stop()
        start(node)
