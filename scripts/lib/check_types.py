"""Usage: scripts/lib/check_types.py client | adapter | script

Runs mypy.
  client     strictly on the Python client, its tests and the examples
  adapter    strictly on the adapters for agent SDKs, their examples and their programs in the manual
  script     by mypy.ini on scripts, deploy and Tests/Support
"""

import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from testbed import manual
from testbed.packages import require
from testbed.programs import REPOSITORY
from testbed.running import Arguments, run

CLIENT = REPOSITORY / "clients" / "python"
LIBRARY = REPOSITORY / "scripts" / "lib"
SHARED = ["launch.py", "runner", "scenarios", "testbed"]
ADAPTERS = ["claude_agent", "google_adk", "openai_agents"]
ADAPTER_EXAMPLES = [REPOSITORY / "examples" / name for name in ("conversation.py", "refund.py")]
ADAPTER_PAGES = [CLIENT / "CONVERSATIONS.md", REPOSITORY / "docs" / "reference" / "clients.md"]


def main() -> int:
    checks = {"client": check_client, "adapter": check_adapters, "script": check_scripts}
    parser = Arguments(__doc__)
    parser.add_argument("what", choices=checks)
    return checks[parser.parse_args().what]()


def check_client() -> int:
    return mypy(CLIENT, "--strict")


def check_adapters() -> int:
    python = require("dev")
    options = [f"--python-executable={python}", f"--cache-dir={REPOSITORY / '.build' / 'mypy-agent-sdks-cache'}"]
    # pyproject.toml excludes their folders, but not files that are named.
    files = [file for name in ADAPTERS for file in sorted((CLIENT / "src" / "raftd" / name).rglob("*.py"))]
    with TemporaryDirectory() as folder:
        for page in ADAPTER_PAGES:
            for number, program in enumerate(manual.blocks(page, "python"), 1):
                files.append(Path(folder, f"{page.stem}_program{number}.py"))
                files[-1].write_text(program)
        return mypy(CLIENT, *options, *files, *ADAPTER_EXAMPLES)


def check_scripts() -> int:
    python = require("dev")
    options = [f"--python-executable={python}", f"--config-file={LIBRARY / 'mypy.ini'}"]
    folders = ["deploy", "scripts/lib", "Benchmarks/benchmarks", *(f"Tests/Support/{name}" for name in SHARED)]
    # One run needs a distinct module name for each command. Their own names would hide packages such as langgraph.
    with TemporaryDirectory() as folder:
        for command in commands():
            Path(folder, "_".join(command.relative_to(REPOSITORY).parts) + ".py").symlink_to(command)
        return mypy(REPOSITORY, *options, *folders, folder)


def mypy(directory: Path, *arguments: str | Path) -> int:
    python = require("dev")
    return subprocess.run([python, "-m", "mypy", "--no-error-summary", *arguments], cwd=directory).returncode


def commands() -> list[Path]:
    """The Python files without an extension."""
    files = [file for file in sorted(LIBRARY.parent.rglob("*")) if file.is_file() and not file.is_symlink()]
    return [file for file in files if not file.suffix and b"-S python3" in file.read_bytes().partition(b"\n")[0]]


if __name__ == "__main__":
    run(main)
