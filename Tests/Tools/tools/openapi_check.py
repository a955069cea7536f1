"""Usage: scripts/prove/openapi-check [--examples N | --short] [--seed S]

Starts one node and fuzzes the operations of /openapi.json with schemathesis, with N valid and invalid requests each.
Exits with status 1 if the document is not valid OpenAPI, or a response does not conform to it.
Tests/System/openapi/schemathesis.toml excludes the operations that would destroy or lock the cluster. The first run installs
schemathesis under .build.
"""

import subprocess
import sys
from pathlib import Path

from testbed.cluster import Cluster
from testbed.packages import require
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, conclude, fresh_folder, run
from testbed.timings import STEADY_FLAGS

TESTS = REPOSITORY / "Tests/System/openapi"
SHORT_EXAMPLES = 5


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument(
        "--examples", type=int, default=100, metavar="N", help="ways to ask each operation (default: 100)"
    )
    parser.add_argument("--short", action="store_true", help=f"only {SHORT_EXAMPLES} random requests an operation")
    parser.add_argument("--seed", type=int, default=1, metavar="S", help="of the examples (default: 1)")
    options = parser.parse_args()
    require("dev")
    folder = fresh_folder("openapi")
    with Cluster.on_free_ports(Programs.find(), folder, STEADY_FLAGS, count=1) as cluster:
        cluster.start()
        command = [
            str(Path(sys.executable).with_name("schemathesis")),
            f"--config-file={TESTS / 'schemathesis.toml'}",
            "run",
            f"{cluster.nodes[0].url}/openapi.json",
            "--phases=fuzzing" if options.short else "--phases=coverage,fuzzing,stateful",
            f"--max-examples={SHORT_EXAMPLES if options.short else options.examples}",
            f"--seed={options.seed}",
            "--no-color",
        ]
        status = subprocess.run(command, cwd=TESTS).returncode
    return conclude(folder, [f"schemathesis exited with status {status}"] if status else [])


if __name__ == "__main__":
    run(main)
