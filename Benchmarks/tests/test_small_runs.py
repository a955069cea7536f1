"""Benchmarks still work. At these sizes their figures mean nothing, so a missed bound on a time is accepted."""

import re

import pytest
from testbed.programs import REPOSITORY
from testbed.support.commands import run

pytestmark = pytest.mark.nightly(job="benchmarks")


def case(command, last_line, *packages):
    return pytest.param(command, last_line, id=command.split()[0], marks=pytest.mark.debian(*packages))


@pytest.mark.parametrize(
    "command, last_line",
    [
        case("archive --mb 600 --seconds 3", "longest turn"),
        case("etcd-api --rounds 1 --seconds 1 --out out.json", "events a second", "etcd-server", "nghttp2-client"),
        case("langgraph-memory --memories 100 --dimensions 384 --queries 3 --rounds 1", "KB"),
        case("latency --runs 1", "the median put takes"),
        case("learner-pause --pairs 1 --seconds 1", "times that of running"),
        case("leases --leases 300 --every 4 --seconds 4", "renewing takes"),
        case("long-log --days 1 --segments 2 --out out.json", "limit", "rclone"),
        case("million --heaps 1000 --entries 1000 --samples 5", "the slowest 99th percentile"),
        case("steady --large --keys 1000 --seconds 2 --rounds 1 --systems raftd no-snapshots", "no-snapshots", "gcc"),
    ],
)
def test_a_benchmark_runs_to_its_end(command, last_line, tmp_path):
    name, *arguments = command.split()
    status, output = run(REPOSITORY / "scripts/measure" / name, *arguments, cwd=tmp_path, seconds=1800)
    print(output)
    assert status == (1 if re.search(r"; bound [\d.]+: BROKEN\n\Z", output) else 0)
    assert last_line in output.splitlines()[-1]
    assert "Traceback" not in output
