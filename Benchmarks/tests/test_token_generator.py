"""The generator of the streams benchmark verifies what its readers get."""

from types import SimpleNamespace

import pytest
from benchmarks.streams.bench import Bench, build
from testbed.bystanders import Bystanders
from testbed.node import NodeFailure
from testbed.support.callers import api

pytestmark = pytest.mark.debian("gcc")


@pytest.fixture(scope="module")
def bench(programs, tmp_path_factory):
    return Bench("raftd", programs.raftd, build(tmp_path_factory.mktemp("tokengen")))


def test_every_token_reaches_both_readers_and_no_watch(bench, node):
    with Bystanders([node.client_port] * 3, pause_seconds=0.2) as others:
        result = bench.run(SimpleNamespace(cpu_seconds=lambda: 0), [node.client_port], seconds=1, replies=5)
    assert result.succeeded == 5 * 50 * 2
    assert others.violations == []


def test_a_duplicate_is_noticed(bench, node):
    def append_duplicate():
        (lease,) = node.get("/v1/leases").json()["leases"]
        write = {"writer": True, "append": [{"data": "~0:0"}] * 2}
        headers = {"If-Lease": f"{lease['name']};{lease['token']}"}
        assert api(node).ask("POST", f"/v1/sessions/{lease['name']}", headers=headers, json=write).status == 200

    # The CPU time is read when the measurement begins. The interval keeps the generator's own writer idle.
    system = SimpleNamespace(cpu_seconds=append_duplicate)
    with pytest.raises(NodeFailure, match="token 0 in place of 1"):
        bench.run(system, [node.client_port], seconds=600, replies=1, interval_ms=600_000)
