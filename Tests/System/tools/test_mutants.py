"""The runner of the mutants' catchers."""

import sys
from pathlib import Path

from testbed.support.commands import run

HANGING_CATCHER = """
import sys
from tools.mutants.catchers import failure

print(failure(["bash", "-c", 'setsid sleep 60 & echo $! >"$0"; wait', sys.argv[1]], limit=3))
"""


def test_a_catcher_that_times_out_leaves_no_process(tmp_path):
    """Like `swift test`, this one starts its child in another process group."""
    pid_file = tmp_path / "pid"
    outcome = run(sys.executable, "-c", HANGING_CATCHER, pid_file)
    assert outcome.output.strip() == "has not ended in 3 s"
    assert not Path("/proc", pid_file.read_text().strip()).exists()
