"""One side of a comparison: a client in a recorder process, and its own node."""

import json
import os
import select
import shutil
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

from testbed import children
from testbed.cluster import Cluster
from testbed.programs import Programs
from testbed.support.nodes import PATIENCE

from ..suites import PACKAGES
from .comparison import Side
from .observer import Observer
from .records import Record, normalized

HERE = Path(__file__).parent
HANG_SECONDS = 600
SWITCHES = [
    "CLAUDE_CODE_DISABLE_NONESSENTIAL_TRAFFIC",
    "DISABLE_AUTOUPDATER",
    "DISABLE_ERROR_REPORTING",
    "DISABLE_TELEMETRY",
    "OPENAI_AGENTS_DISABLE_TRACING",
    "TESTBED_UNPINNED",
]


def environment(checkout: Path, generators: Path, home: Path, closed_port: int) -> dict[str, str]:
    """Nothing of the user's, so no framework has credentials. Claude's CLI reaches only the generator's mock."""
    paths = [checkout / "clients/python/src", generators / "clients/python/tests", generators / PACKAGES, HERE.parent]
    return dict.fromkeys(SWITCHES, "1") | {
        "ANTHROPIC_API_KEY": "mock",
        "ANTHROPIC_BASE_URL": f"http://127.0.0.1:{closed_port}",
        "HOME": str(home),
        "OTEL_SDK_DISABLED": "true",
        "PATH": os.defpath,
        "PYTHONHASHSEED": "0",
        "PYTHONPATH": os.pathsep.join(map(str, paths)),
        "TMPDIR": str(home),
    }


@contextmanager
def running(suite: str, checkout: Path, binaries: Programs, generators: Path, folder: Path) -> Iterator[Side]:
    """`checkout` has the client. `generators` is the checkout whose generated agents and pinned frameworks run."""

    def run(program: dict[str, Any]) -> Record:
        assert recorder.stdin and recorder.stdout
        observer = Observer(node)
        recorder.stdin.write(f"{json.dumps(program)}\n".encode())
        recorder.stdin.flush()
        has_output = select.select([recorder.stdout], [], [], HANG_SECONDS)[0]
        line = recorder.stdout.readline() if has_output else b""
        assert line, f"the recorder has exited or hangs at seed {program['seed']}: see {log}"
        return normalized(json.loads(line) | observer.finish())

    log = folder.with_suffix(".log")
    command = [sys.executable, "-m", "differential.recorder"]
    if suite == "javascript":
        command = [shutil.which("node") or "node", str(HERE / "recorder.mjs")]
    with ExitStack() as stack:
        cluster = stack.enter_context(Cluster.on_free_ports(binaries, folder, PATIENCE, count=1))
        cluster.start(timeout=60)
        cluster.wait_upgraded()
        (node,) = cluster.nodes
        unused = stack.enter_context(socket.socket())
        unused.bind(("127.0.0.1", 0))
        variables = environment(checkout, generators, folder, unused.getsockname()[1])
        recorder = children.start(
            [*command, checkout, node.url],
            log,
            cwd=folder,
            env=variables,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )
        stack.enter_context(recorder)
        stack.callback(children.interrupt, recorder)
        yield run
