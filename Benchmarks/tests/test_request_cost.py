"""The instructions and allocations that a request takes on three simulated nodes, from parsing to the response.

The workload is deterministic, so the load of the machine does not matter. RAFTD_REWRITE=1 records the current counts.
"""

import json
import os
from concurrent.futures import ThreadPoolExecutor

import pytest
from benchmarks.instructions import callgrind
from benchmarks.instructions.record import ALLOCATIONS, RECORD
from testbed.programs import find_simulator
from testbed.support.commands import output_of

# A count takes minutes of CPU time, and shares the cores with the other tests of its tier.
HANG_SECONDS = 1800
pytestmark = [pytest.mark.debian("valgrind"), pytest.mark.ci, pytest.mark.timeout(HANG_SECONDS)]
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


def count(folder, batch):
    (folder / "setup").write_text(PUT + APPEND * 50)
    (folder / "batch").write_text("".join(batch))
    batches = ["batch"] * (REQUESTS // len(batch)) if batch else []
    options = ["--tool=callgrind", "--callgrind-out-file=counts", "--toggle-collect=*countedByCallgrind*"]
    command = ["valgrind", "--quiet", *options, find_simulator(), "requests", "setup", *batches]
    output_of("env", "SWIFT_DETERMINISTIC_HASHING=1", *command, cwd=folder, seconds=HANG_SECONDS)
    return callgrind.parse((folder / "counts").read_text().splitlines())


@pytest.fixture(scope="module")
def counts(request, tmp_path_factory):
    """A future for the baseline and for each selected test. One after another, they would outlast all other tests."""
    selected = [item.callspec.params["name"] for item in request.session.items if item.module is request.module]
    batches = {"baseline": []} | {name: BATCHES[name] for name in selected}
    with ThreadPoolExecutor(min(os.cpu_count(), 4)) as pool:
        yield {name: pool.submit(count, tmp_path_factory.mktemp("counts"), batch) for name, batch in batches.items()}
        pool.shutdown(cancel_futures=True)


@pytest.mark.parametrize("name", BATCHES)
def test_a_request_costs_what_is_recorded(name, counts):
    """A lower count fails too, so that an improvement is recorded and cannot be lost unnoticed."""
    baseline, total = counts["baseline"].result(), counts[name].result()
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
