"""The load: one run of h2load against one server, and its figures."""

import re
import subprocess
import tempfile
from dataclasses import asdict, dataclass
from pathlib import Path

from .same_api import VALUE, SameApi

# Connecting and warming up: left out of rates.
WARM_SECONDS = 1
# The list of requests lies in memory, since writing it would disturb the disk that is measured.
MEMORY = Path("/dev/shm")


@dataclass(frozen=True)
class Run:
    """The figures of one run."""

    answered: int
    requests_per_second: float
    processor_us: float
    """Of all processes of the server, for each request."""
    doubt: str | None
    """Why the figures do not count, if they do not."""


def measure(server: SameApi, operation: str, connections: int, seconds: int) -> dict:
    """The figures of a run of `seconds` after a warm-up."""
    revision = server.revision()
    used = server.system.cpu_seconds()
    with tempfile.TemporaryDirectory(prefix="raftd-load-", dir=MEMORY) as folder:
        log = Path(folder) / "requests"
        command = ["h2load", f"--duration={seconds + WARM_SECONDS}", f"--log-file={log}", f"-c{connections}"]
        command += server.request(operation)
        output = subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
        used = server.system.cpu_seconds() - used
        requests = [line.split() for line in log.read_text().splitlines()]
    answered = sum(status.startswith("2") for _, status, _ in requests)
    found = Run(
        answered,
        _rate([(int(start), int(took)) for start, _, took in requests]),
        processor_us=1e6 * used / max(1, answered),
        doubt=_doubt(operation, len(requests), answered, server.revision() - revision, output),
    )
    return {name: round(value, 3) if isinstance(value, float) else value for name, value in asdict(found).items()}


def _rate(requests: list[tuple[int, int]]) -> float:
    """Requests per second, of starts and durations in microseconds."""
    begin = min((start for start, _ in requests), default=0) + 1e6 * WARM_SECONDS
    took = [duration for start, duration in requests if start + duration >= begin]
    if not took:
        return 0.0
    end = max(start + duration for start, duration in requests)
    return 1e6 * len(took) / (end - begin)


def _doubt(operation: str, requests: int, answered: int, growth: int, output: str) -> str | None:
    """Both systems can refuse in ways that h2load takes for success, so that writes are counted by the server's
    revision, and reads by the bytes that came."""
    if answered == 0 or answered < requests:
        return f"{requests - answered} of {requests} requests were refused"
    # It may grow by more: the last puts are done, though nobody waited for their answers.
    if operation == "put" and growth < answered:
        return f"{answered} puts were acknowledged, but the revision grew by {growth}"
    received = int(re.findall(r"\((\d+)\) data", output)[0])
    if operation != "put" and received < answered * len(VALUE):
        return f"{answered} reads brought only {received} bytes"
    return None
