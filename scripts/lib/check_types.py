"""Usage: scripts/lib/check_types.py client | script

mypy: strictly on the Python client with its tests and the examples, or by mypy.ini on scripts and Tests/Support.
"""

import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "Tests" / "Support"))

from testbed.packages import install
from testbed.programs import REPOSITORY
from testbed.running import Arguments, run

CLIENT = REPOSITORY / "clients" / "python"
LIBRARY = REPOSITORY / "scripts" / "lib"
SHARED = ["launch.py", "runner", "scenarios", "testbed"]


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("what", choices=["client", "script"])
    what = parser.parse_args().what
    mypy = [str(install("python-client", CLIENT / "requirements.txt")), "-m", "mypy", "--no-error-summary"]
    if what == "client":
        return subprocess.run([*mypy, "--strict"], cwd=CLIENT).returncode
    with_sdk = install("mcp-sdk", REPOSITORY / "Tests" / "SDK" / "requirements.txt")
    mypy += [f"--config-file={LIBRARY / 'mypy.ini'}", f"--python-executable={with_sdk}"]
    folders = [str(LIBRARY), "scripts/measure/benchmarks", *(f"Tests/Support/{name}" for name in SHARED)]
    if subprocess.run([*mypy, *folders], cwd=REPOSITORY).returncode != 0:
        return 1
    # One at a time, since each is the module __main__.
    statuses = [subprocess.run([*mypy, script], cwd=REPOSITORY).returncode for script in commands()]
    return 1 if any(statuses) else 0


def commands() -> list[Path]:
    """The Python files without an extension."""
    files = [file for file in sorted(LIBRARY.parent.rglob("*")) if file.is_file() and not file.is_symlink()]
    return [file for file in files if not file.suffix and b"-S python3" in file.read_bytes().partition(b"\n")[0]]


if __name__ == "__main__":
    run(main)
