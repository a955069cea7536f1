"""--max-state-size on a node without a cluster port."""

from testbed.support.callers import api
from testbed.support.nodes import start
from testbed.support.waiting import eventually


def post(node, route, **body):
    return api(node).ask("POST", f"/v1/queues/mail/{route}", json=body)


def test_a_full_standalone_node_shortens_the_reasons_of_jobs(started_node):
    node = started_node("--max-state-size=1MiB")
    assert post(node, "jobs", jobs=[{"id": f"{number}", "data": 1} for number in range(900)]).status == 200
    jobs = post(node, "claim", worker="w", count=900, lease_ttl=900).json()["jobs"]
    failures = [{"id": j["id"], "token": j["lease"]["token"], "result": "fatal", "reason": "x" * 1000} for j in jobs]
    assert post(node, "claim", worker="w", count=0, outcomes=failures).status == 200
    reasons = [api(node).ask("GET", f"/v1/queues/mail/jobs/{number}").json()["reason"] for number in (0, 899)]
    assert [len(reason) for reason in reasons] == [1000, 100]

    assert api(node).put("more", bytes(100_000)).status == 507
    node.stop()
    node.arguments.append("--max-state-size=2MiB")
    start(node)
    eventually("the node to be ready", lambda: node.is_ready)
    assert api(node).put("more", bytes(100_000)).status == 201


def test_the_limit_applies_to_the_first_write_after_a_start(started_node):
    node = started_node("--max-state-size=2MiB")
    for number in range(3):
        assert api(node).put(f"key{number}", bytes(600_000)).status == 201
    for limit, status in ("1MiB", 507), ("2MiB", 507), ("4MiB", 201):
        node.stop()
        node.arguments.append(f"--max-state-size={limit}")
        start(node)
        assert api(node).put("more", bytes(600_000)).status == status, limit
