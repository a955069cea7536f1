"""What a local node reports about itself."""

import json
from contextlib import closing
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from urllib.parse import urlsplit

TIMEOUT_SECONDS = 2.0
LOG_LINES = 5


def get(endpoint: str, path: str) -> bytes | None:
    """The body of a 200 response. None for any other outcome."""
    try:
        with closing(HTTPConnection(urlsplit(endpoint).netloc, timeout=TIMEOUT_SECONDS)) as connection:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.read() if response.status == 200 else None
    except (OSError, HTTPException):
        return None


def leader_according_to(endpoint: str) -> str | None:
    body = get(endpoint, "/raft/status")
    return None if body is None else json.loads(body)["leader_id"]


def log_tail(data_dir: Path, node: str) -> str:
    return "\n".join((data_dir / f"{node}.log").read_text(errors="replace").splitlines()[-LOG_LINES:])
