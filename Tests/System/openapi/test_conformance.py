"""Schemathesis sends valid and invalid requests to each operation that schemathesis.toml does not exclude."""

import subprocess
import sys
from pathlib import Path

import pytest
from testbed.cluster import Cluster
from testbed.timings import STEADY_FLAGS


@pytest.mark.parametrize(
    ("phases", "examples"),
    [
        pytest.param("fuzzing", 5, id="short", marks=[pytest.mark.extended, pytest.mark.ci]),
        pytest.param("coverage,fuzzing,stateful", 1000, id="full", marks=pytest.mark.nightly(job="integrations")),
    ],
)
def test_the_document_is_valid_and_responses_conform_to_it(programs, tmp_path, phases, examples):
    command = [Path(sys.executable).with_name("schemathesis"), "--config-file=schemathesis.toml", "run", "--no-color"]
    command += [f"--phases={phases}", f"--max-examples={examples}", "--seed=1"]
    with Cluster.on_free_ports(programs, tmp_path, STEADY_FLAGS, count=1) as cluster:
        cluster.start()
        subprocess.run([*command, f"{cluster.nodes[0].url}/openapi.json"], cwd=Path(__file__).parent, check=True)
