"""The instructions and allocations that a request takes on three simulated nodes, from parsing to the response.

The workload is deterministic, so the load of the machine does not matter. RAFTD_REWRITE=1 records the current counts.
"""

import json
import os

import pytest
from benchmarks.instructions import callgrind
from benchmarks.instructions.record import ALLOCATIONS, RECORD
from testbed.programs import find_simulator
from testbed.support.commands import output_of

pytestmark = [pytest.mark.debian("valgrind"), pytest.mark.ci]
TOLERANCE = 0.03
VALUE = "x" * 256


def request(line, body=""):
    return (
        f"{line} HTTP/1.1\r\nHost: node\r\nContent-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}"
    )


PUT = request("PUT /v1/kv/key", VALUE)
# The simulator models the logs under chat/.
APPEND = request("POST /v1/sessions/chat%2Flog", json.dumps({"append": [{"data": VALUE}]}))
ENTRIES = "GET /v1/sessions/chat%2Flog/entries?fields=index,id,data,timestamp"
BATCHES = {
    "put": [PUT],
    "linearizable read": [request("GET /v1/kv/key")],
    "stale read": [request("GET /v1/kv/key?consistency=stale")],
    "append": [APPEND],
    "tail read": [request(f"{ENTRIES}&order=desc&limit=2")],
    "load": [request(f"{ENTRIES}&limit=50")],
    "batched put": [request(f"PUT /v1/kv/key{number}", VALUE) for number in range(100)],
    "batched linearizable read": [request("GET /v1/kv/key")] * 100,
}
REQUESTS = 500


def count(folder, *batches):
    (folder / "setup").write_text(PUT + APPEND * 50)
    options = ["--tool=callgrind", "--callgrind-out-file=counts", "--toggle-collect=*countedByCallgrind*"]
    command = ["valgrind", "--quiet", *options, find_simulator(), "requests", "setup", *batches]
    output_of("env", "SWIFT_DETERMINISTIC_HASHING=1", *command, cwd=folder, seconds=600)
    return callgrind.parse((folder / "counts").read_text().splitlines())


@pytest.fixture(scope="module")
def baseline(tmp_path_factory):
    return count(tmp_path_factory.mktemp("baseline"))


@pytest.mark.parametrize("name", BATCHES)
def test_a_request_costs_what_is_recorded(name, baseline, tmp_path):
    """A lower count fails too, so that an improvement is recorded and cannot be lost unnoticed."""
    (tmp_path / "batch").write_text("".join(BATCHES[name]))
    total = count(tmp_path, *["batch"] * (REQUESTS // len(BATCHES[name])))
    counted = {
        name: (total.instructions - baseline.instructions) // REQUESTS,
        name + ALLOCATIONS: round((total.allocations - baseline.allocations) / REQUESTS, 1),
    }
    records = json.loads(RECORD.read_text())
    if os.environ.get("RAFTD_REWRITE") == "1":
        records.setdefault("simulated", {}).update(counted)
        RECORD.write_text(json.dumps(records, indent=1) + "\n")
    recorded = {key: records["simulated"][key] for key in counted}
    assert counted == pytest.approx(recorded, rel=TOLERANCE), "if this is intended, rerun with RAFTD_REWRITE=1"
