"""Usage: scripts/prove/openai-sdk [--short] [OPTION OF PYTEST...]

Runs the OpenAI Agents SDK's own session, compaction, encryption and resume tests, with RaftdSession in place of their
stores. The first run downloads the source archive of the installed version to .build. Each skipped test is printed with
its reason. Exit status 1 if a test fails.
"""

import os
import subprocess
import sys
from importlib.metadata import version
from pathlib import Path
from tempfile import TemporaryDirectory

from testbed import children
from testbed.cluster import Cluster
from testbed.packages import ENVIRONMENTS, require
from testbed.programs import REPOSITORY, Programs
from testbed.running import Arguments, conclude, fresh_folder, run

CLIENT = REPOSITORY / "clients" / "python"
SHORT = [
    "memory/test_session.py",
    "memory/test_session_limit.py",
    "memory/test_compaction_suffix.py",
    "extensions/memory/test_encrypt_session.py",
    "deferred_session_writes",
]
ALL = [
    *SHORT,
    "memory/test_compaction_model_visibility.py",
    "memory/test_openai_responses_compaction_session.py",
    "memory/test_session_pending_async_calls.py",
    "test_hitl_session_scenario.py",
    "test_run_impl_resume_paths.py",
    "test_run_state_pending_input.py",
    "test_soft_cancel.py",
]


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--short", action="store_true", help="a part of each topic")
    options, arguments = parser.parse_known_args()
    require("dev")
    sources = download(version("openai-agents"))
    files = [f"tests/{name}" for name in (SHORT if options.short else ALL)]
    folder = fresh_folder("openai-sdk")
    with Cluster.on_free_ports(Programs.find(), folder, count=1) as cluster:
        cluster.start()
        variables = os.environ | {
            "PYTHONPATH": f"{CLIENT / 'src'}:{REPOSITORY / 'Tests' / 'Support'}",
            "RAFTD_TEST_URL": cluster.nodes[0].url,
            # The models are scripted. A request that escapes them must not reach a real service.
            "OPENAI_BASE_URL": cluster.nodes[0].url,
            "OPENAI_API_KEY": "test_key",
        }
        pytest = [sys.executable, "-B", "-m", "pytest", "-q", "--tb=native", "-p", "tools.openai_sdk.plugin"]
        status = children.start([*pytest, *files, *arguments], cwd=sources, env=variables).wait()
    return conclude(folder, [f"pytest exited with status {status}"] if status else [])


def download(release: str) -> Path:
    """Returns the folder of the unpacked archive."""
    sources = ENVIRONMENTS / f"openai_agents-{release}"
    if not sources.exists():
        with TemporaryDirectory(dir=ENVIRONMENTS) as folder:
            pip = [sys.executable, "-m", "pip", "download", "--quiet", "--no-deps", "--no-binary=openai-agents"]
            subprocess.run([*pip, f"openai-agents=={release}"], cwd=folder, check=True)
            subprocess.run(["tar", "--no-same-owner", "-xf", f"{sources.name}.tar.gz"], cwd=folder, check=True)
            Path(folder, sources.name).rename(sources)
    return sources


if __name__ == "__main__":
    run(main)
