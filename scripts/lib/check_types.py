"""Usage: scripts/lib/check_types.py client | adapter | script

Runs mypy.
  client     strictly on the Python client, its tests and the examples
  adapter    strictly on the adapters for agent SDKs, their examples and their programs in the manual
  script     on the files that pyproject.toml lists
"""

import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from testbed import manual
from testbed.packages import require
from testbed.programs import REPOSITORY
from testbed.running import Arguments, run

CLIENT = REPOSITORY / "clients" / "python"
ADAPTERS = ["claude_agent", "google_adk", "openai_agents"]
ADAPTER_EXAMPLES = [REPOSITORY / "examples" / "conversation.py"]
ADAPTER_PAGES = [CLIENT / "CONVERSATIONS.md", REPOSITORY / "docs" / "reference" / "clients.md"]


def main() -> int:
    checks = {"client": check_client, "adapter": check_adapters, "script": check_scripts}
    parser = Arguments(__doc__)
    parser.add_argument("what", choices=checks)
    return checks[parser.parse_args().what]()


def check_client() -> int:
    return mypy(CLIENT, "--strict")


def check_adapters() -> int:
    # pyproject.toml excludes their folders, but not files that are named.
    files = [file for name in ADAPTERS for file in sorted((CLIENT / "src" / "raftd" / name).rglob("*.py"))]
    with TemporaryDirectory() as folder:
        for page in ADAPTER_PAGES:
            for number, program in enumerate(manual.blocks(page, "python"), 1):
                files.append(Path(folder, f"{page.stem}_program{number}.py"))
                files[-1].write_text(program)
        return mypy(CLIENT, *files, *ADAPTER_EXAMPLES)


def check_scripts() -> int:
    return mypy(REPOSITORY)


def mypy(directory: Path, *arguments: str | Path) -> int:
    python = require("dev")
    return subprocess.run([python, "-m", "mypy", "--no-error-summary", *arguments], cwd=directory).returncode


if __name__ == "__main__":
    run(main)
