"""Benchmarks still work. At these sizes their figures mean nothing."""

import pytest
from testbed.programs import REPOSITORY
from testbed.support.commands import run

pytestmark = pytest.mark.nightly(job="benchmarks")


def case(command, last_line, *packages):
    return pytest.param(command, last_line, id=command.split()[0], marks=pytest.mark.debian(*packages))


@pytest.mark.parametrize(
    "command, last_line",
    [
        case("langgraph-memory --memories 100 --dimensions 384 --queries 3 --rounds 1", "KB"),
        case(
            "steady --keys 1000 --seconds 2 --max-seconds 600 --rounds 1 --systems raftd no-snapshots",
            "no-snapshots",
            "gcc",
        ),
    ],
)
def test_a_benchmark_runs_to_its_end(command, last_line, tmp_path):
    status, output = run(REPOSITORY / "scripts/measure", *command.split(), cwd=tmp_path, seconds=1800)
    print(output)
    assert status == 0
    assert last_line in output.splitlines()[-1]
    assert "Traceback" not in output


@pytest.mark.debian("nodejs")
def test_the_job_benchmark_runs_all_its_parts(tmp_path):
    sizes = ["--rounds=1", "--jobs=100", "--samples=5", "--backlog=2000", "--idle=1"]
    _, output = run(REPOSITORY / "scripts/measure", "jobs", *sizes, cwd=tmp_path, seconds=1800)
    assert ": 0 log entries" in output, output
    assert output.splitlines()[-1].startswith(("The goals are met", "MISSED"))
    assert "Traceback" not in output
