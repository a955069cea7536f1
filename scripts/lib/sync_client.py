"""Usage: scripts/lib/sync_client.py [--check]

Generates the blocking Python client from the asyncio one: NAME.py from the NAME_async.py beside it. With --check it
only tells whether that was forgotten; exit status 1 then.
"""

import re
import subprocess
from pathlib import Path
from tempfile import TemporaryDirectory

from testbed.packages import require
from testbed.programs import REPOSITORY
from testbed.running import Arguments, run

CLIENT = REPOSITORY / "clients" / "python" / "src" / "raftd"
FILES = [
    "_client/api",
    "_client/session",
    "_core/executor",
    "_core/identity",
    "_core/streams",
    "_core/transport",
    "_heaps/api",
    "_http/connections",
    "_http/tls",
    "_jobs/api",
    "_jobs/worker",
    "_leases/single_use",
    "_logs/follower",
    "_logs/writer",
    "_replies/api",
    "_replies/events",
    "_watch/api",
]
"""The others differ by nature, and are written twice or have no blocking form."""

NAMES = {
    "AbstractAsyncContextManager": "AbstractContextManager",
    "AsyncClient": "Client",
    "AsyncExecutor": "Executor",
    "AsyncFailedJob": "FailedJob",
    "AsyncFollower": "Follower",
    "AsyncHeap": "Heap",
    "AsyncHeaps": "Heaps",
    "AsyncQueue": "Queue",
    "AsyncReply": "Reply",
    "AsyncSession": "Session",
    "AsyncTransport": "Transport",
    "AsyncWatch": "Watch",
    "AsyncWriter": "Writer",
    "LoopDeadline": "Deadline",
    "aclose": "close",
    "adrain": "drain",
    "anext": "next",
    "arun": "run",
    "asyncio": "time",
}
HEAD = "# Generated from {name} by scripts/lib/sync_client.py: edit that.\n\n"


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--check", action="store_true", help="change nothing")
    options = parser.parse_args()
    require("lint")
    is_old = False
    for name in FILES:
        made, present = converted(CLIENT / f"{name}_async.py"), CLIENT / f"{name}.py"
        if present.exists() and present.read_text() == made:
            continue
        is_old = True
        if options.check:
            print(f"{present.relative_to(REPOSITORY)} is out of date: run scripts/fix")
        else:
            present.write_text(made)
    return 1 if options.check and is_old else 0


def converted(file: Path) -> str:
    from unasync import Rule, unasync_files

    with TemporaryDirectory() as folder:
        source = Path(folder, "_async", file.name)
        source.parent.mkdir()
        text = re.sub(r"^(from \S+)_async import", r"\1 import", file.read_text(), flags=re.MULTILINE)
        # The one type that has no counterpart.
        source.write_text(re.sub(r"Awaitable\[(\w+)]", r"\1", text).replace("Awaitable, ", ""))
        unasync_files([str(source)], [Rule("/_async/", "/_sync/", NAMES)])
        target = Path(folder, "_sync", file.name)
        target.write_text(HEAD.format(name=file.name) + target.read_text())
        ruff = require("lint").with_name("ruff")
        configuration = ["--config", str(REPOSITORY / "pyproject.toml")]
        subprocess.run(
            [ruff, "check", "--quiet", "--select", "F401,I,UP", "--fix", "--unsafe-fixes", *configuration, target],
            check=True,
        )
        subprocess.run([ruff, "format", "--quiet", *configuration, target], check=True)
        return target.read_text()


if __name__ == "__main__":
    run(main)
