"""The load generator of the measurements counts only correct responses."""

import pytest
from benchmarks.loadgen.driver import Generator, Load, build
from testbed.etcd_server import every_key
from testbed.node import NodeFailure

pytestmark = pytest.mark.debian("gcc")


@pytest.fixture(scope="module")
def binary(tmp_path_factory):
    return build(tmp_path_factory.mktemp("loadgen"))


@pytest.fixture
def generate(binary, cleanup):
    return lambda node, load: cleanup.enter_context(Generator(binary, load, [node.client_port]))


def outcome(phase):
    return phase.succeeded, phase.failed, phase.first_error


@pytest.mark.parametrize("protocol, clients", [("grpc", 10), ("rest", 1)])
def test_reads_must_return_what_puts_wrote_to_distinct_keys(generate, node, protocol, clients):
    assert outcome(generate(node, Load(protocol, "put", 4, clients, keys=100)).send(100)) == (100, 0, "")
    assert len(list(every_key(node.client_port))) == 100
    beyond = generate(node, Load("grpc", "get", 2, 10, keys=110))
    assert outcome(beyond.send(110)) == (100, 10, "a read did not return its key")
    shorter = generate(node, Load("grpc", "get", 2, 10, keys=100, value_bytes=255))
    assert outcome(shorter.send(100)) == (0, 100, "a read returned the wrong value")


@pytest.mark.parametrize(
    "load, error",
    [
        (Load("grpc", "update", 1, 1, value_bytes=16000), "the comparison of an update failed"),
        (Load("rest", "append", 1, 1), "an append did not follow the client's previous entry"),
    ],
)
def test_a_write_of_another_client_is_noticed(generate, node, load, error):
    assert outcome(generate(node, load).send(10)) == (10, 0, "")
    phase = generate(node, load).send(10)
    assert (phase.succeeded, phase.failed) == (9, 1)
    assert phase.first_error.startswith(error)


@pytest.mark.parametrize("protocol, error", [("grpc", "a gRPC call failed: "), ("rest", "an HTTP request failed: ")])
def test_rejected_requests_fail_with_the_text_of_the_server(generate, started_node, protocol, error):
    phase = generate(started_node("--max-value-size=1KiB"), Load(protocol, "put", 1, 1, value_bytes=2000)).send(1)
    with pytest.raises(NodeFailure, match=f"1 of 1 requests failed: {error}."):
        phase.check()


def test_a_lost_server_is_reported(generate, node):
    generator = generate(node, Load("grpc", "put", 1, 1))
    generator.send(1)
    node.kill()
    with pytest.raises(NodeFailure, match="loadgen: .* server"):
        generator.send(1)


def test_scheduled_requests_are_not_sent_early(generate, node):
    phase = generate(node, Load("grpc", "put", 2, 20)).run_at(rate=50, seconds=0.4)
    assert outcome(phase) == (20, 0, "")
    assert phase.seconds > 0.3


def test_latency_includes_the_wait_for_a_free_client(generate, node):
    phase = generate(node, Load("grpc", "put", 1, 1)).run_at(rate=10**9, seconds=100e-9)
    assert outcome(phase) == (100, 0, "")
    assert phase.max_ms > 0.5 * 1000 * phase.seconds


def test_a_stop_ends_only_the_current_schedule(generate, node):
    generator = generate(node, Load("grpc", "put", 1, 1))
    generator.send(1)
    assert 0 < generator.run_at(rate=10, seconds=600, should_stop=lambda: True).succeeded < 6000
    assert generator.run_at(rate=100, seconds=0.1).succeeded == 10
