"""A local S3 server, and the rclone remote that reaches it."""

import http.client
import os
import shutil
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from . import children
from .node import NodeFailure
from .packages import require, require_debian
from .polling import wait_started
from .ports import LOOPBACK, free_ports

KINDS = ("moto", "minio")
"""moto comes from PyPI and accepts any credentials. MinIO checks them; its binary is in MINIO_BINARY or in PATH."""
DEFAULT_KIND = "moto"
ACCESS_KEY = "raftd-test"
SECRET_KEY = "raftd-test-secret"
START_SECONDS = 120.0


def install_moto() -> Path:
    """Returns its interpreter."""
    return require("dev")


class S3Server:
    """Runs inside a `with`, and starts with one empty bucket. Its data and log are in `folder`."""

    bucket = "s3:raftd"

    def __init__(self, folder: Path, kind: str = DEFAULT_KIND, host: str = LOOPBACK):
        if kind not in KINDS:
            raise ValueError(f"unknown S3 server {kind}: choose from {', '.join(KINDS)}")
        self.folder = folder
        self.kind = kind
        self.host = host
        self.log = folder / f"{kind}.log"
        (self.port,) = free_ports(1)
        self._process: children.Child | None = None

    def __enter__(self) -> "S3Server":
        require_debian("rclone")
        self.folder.mkdir(parents=True, exist_ok=True)
        self._process = self._start_minio() if self.kind == "minio" else self._start_moto()
        try:
            wait_started(self._process, self.log, self._is_ready, START_SECONDS)
            self.rclone("mkdir", self.bucket)
        except BaseException:
            self.stop()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def stop(self) -> None:
        """Makes the bucket unreachable."""
        if self._process is not None:
            children.kill(self._process)

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Within a `with`, the server accepts connections but does not respond."""
        assert self._process is not None
        self._process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self._process.send_signal(signal.SIGCONT)

    @property
    def remote(self) -> dict[str, str]:
        """The variables that define rclone's remote `s3`."""
        return {
            "RCLONE_CONFIG_S3_TYPE": "s3",
            "RCLONE_CONFIG_S3_PROVIDER": "Minio",
            "RCLONE_CONFIG_S3_ENDPOINT": f"http://{self.host}:{self.port}",
            "RCLONE_CONFIG_S3_ACCESS_KEY_ID": ACCESS_KEY,
            "RCLONE_CONFIG_S3_SECRET_ACCESS_KEY": SECRET_KEY,
        }

    @property
    def environment(self) -> dict[str, str]:
        """A complete environment for rclone or raftctl: this process's, with `remote` instead of the user's AWS and
        rclone settings. rclone 1.60 fails if AWS_CA_BUNDLE is set."""
        inherited = {name: value for name, value in os.environ.items() if not name.startswith(("AWS_", "RCLONE_"))}
        return inherited | self.remote | {"RCLONE_CONFIG": os.devnull, "AWS_EC2_METADATA_DISABLED": "true"}

    def rclone(self, *arguments: str | Path, data: bytes = b"") -> bytes:
        """Runs rclone with `data` as its input, and returns its output. Raises NodeFailure."""
        done = subprocess.run(["rclone", *arguments], env=self.environment, input=data, capture_output=True)
        if done.returncode != 0:
            raise NodeFailure(f"rclone {arguments[0]} failed: {done.stderr.decode(errors='replace').strip()}")
        return done.stdout

    def _start_moto(self) -> children.Child:
        command = [str(install_moto()), "-m", "moto.server", "--host", self.host, "--port", str(self.port)]
        return children.start(command, self.log, env=self.environment)

    def _start_minio(self) -> children.Child:
        binary = shutil.which(os.environ.get("MINIO_BINARY") or "minio")
        if binary is None:
            raise NodeFailure("minio is not in PATH: install it, or set MINIO_BINARY")
        settings = {
            "MINIO_ROOT_USER": ACCESS_KEY,
            "MINIO_ROOT_PASSWORD": SECRET_KEY,
            "MINIO_BROWSER": "off",
            "MINIO_UPDATE": "off",
        }
        command = [binary, "server", f"--address={self.host}:{self.port}", f"--certs-dir={self.folder / 'certs'}"]
        return children.start([*command, self.folder / "data"], self.log, env=self.environment | settings)

    def _is_ready(self) -> bool:
        connection = http.client.HTTPConnection(self.host, self.port, timeout=START_SECONDS)
        try:
            connection.request("GET", "/minio/health/cluster" if self.kind == "minio" else "/")
            return connection.getresponse().status == 200
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()
