"""Tokens, TLS and the contents of heaps."""

from testbed.support.callers import api
from testbed.support.heaps import MIB, Transfer, chunk_files, compose, noise, sha256
from testbed.support.tokens import new_caller


def test_contents_pass_tls_on_both_ports(secure):
    callers, data = [api(node, secure.token) for node in secure.cluster.nodes], noise(1, 9 * MIB)
    assert callers[0].having(token=None).ask("PUT", "/v1/heaps/h", data).status == 401
    assert callers[0].ask("PUT", "/v1/heaps/h", data).status == 201
    for caller in callers:
        assert sha256(caller.ask("GET", "/v1/heaps/h").body) == sha256(data)


def test_the_rules_of_a_heap_hold_for_its_contents(node, admin):
    agent = new_caller(admin, "agent", write=["heaps/mine*"], read=["heaps/shared"])
    for data in (b"small", noise(1)):
        assert agent.ask("PUT", "/v1/heaps/shared", data).status == 403
    assert chunk_files(node) == []
    for heap in ("shared", "secret"):
        admin.ask("PUT", f"/v1/heaps/{heap}", heap)
    assert agent.ask("GET", "/v1/heaps/shared").text == "shared"
    for method, heap in [("GET", "secret"), ("HEAD", "secret"), ("GET", "absent"), ("DELETE", "shared")]:
        assert agent.ask(method, f"/v1/heaps/{heap}").status == 403
    assert compose(agent, "mine", "shared").status == 201
    assert compose(agent, "mine", "shared", "secret").status == 403
    assert compose(agent, "shared", "mine").status == 403
    assert "secret" not in agent.ask("GET", "/v1/heaps?contents=true").text
    chunk = f"/v1/chunks/{sha256(b'secret')}"
    assert agent.ask("GET", chunk).status == 403
    assert admin.ask("GET", chunk).text == "secret"


def test_an_upload_ends_with_its_token(node, admin):
    token = new_caller(admin, "agent", write=["heaps/*"]).access.token
    with Transfer.upload(node, "h", MIB, f"Authorization: Bearer {token}") as upload:
        assert upload.first_status() == 100
        assert admin.ask("DELETE", "/v1/tokens/agent").status == 200
        upload.send(bytes(MIB))
        assert upload.answer().status == 401
    assert admin.ask("GET", "/v1/heaps/h").status == 404
