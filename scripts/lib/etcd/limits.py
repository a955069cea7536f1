"""What the machine allows: a web server's fixed answer, one synced write, and the least that one put takes."""

import os
import time
from pathlib import Path

from floor import EchoProcess, SyncingProcesses
from testbed import children
from testbed.figures import median
from testbed.nginx import start_nginx
from testbed.ports import LOOPBACK, free_ports

from .load import VALUE, Shape

SAMPLES = 200
CONFIGURATION = """
error_log stderr error;
events {{ worker_connections 4096; }}
http {{
    access_log off; keepalive_requests 1000000000;
    client_body_temp_path {folder}/1; proxy_temp_path {folder}/2; fastcgi_temp_path {folder}/3;
    uwsgi_temp_path {folder}/4; scgi_temp_path {folder}/5;
    server {{ listen {address}; location / {{ return 200 "{answer}"; }} }}
}}
"""


class Nginx:
    """One process that answers every request with the same value. Started on entry to a `with`, stopped on exit."""

    name = "nginx"
    operations = ["fixed answer"]

    def __init__(self, folder: Path):
        self._folder = folder
        self._port = free_ports(1)[0]
        self._file = folder / "nginx.conf"
        address = f"{LOOPBACK}:{self._port}"
        self._file.write_text(CONFIGURATION.format(folder=folder, address=address, answer=VALUE.decode()))

    def __enter__(self) -> "Nginx":
        self._process = start_nginx(self._file, self._port)
        self.pids = [self._process.pid]
        return self

    def __exit__(self, *_: object) -> None:
        children.stop(self._process)

    def shapes(self, operation: str, in_flight: int) -> list[Shape]:
        return [Shape(in_flight)]

    def request(self, operation: str) -> list[str]:
        return ["--h1", f"http://{LOOPBACK}:{self._port}/"]

    def revision(self) -> int:
        return 0


def sync_ms(folder: Path) -> float:
    """The median time to append 4 KiB to a file and sync them."""
    data = bytes(4096)
    times = []
    with open(folder / "appended", "wb", buffering=0) as file:
        for _ in range(SAMPLES):
            start_time = time.monotonic()
            file.write(data)
            os.fdatasync(file.fileno())
            times.append(time.monotonic() - start_time)
    return 1000 * median(times)


def floor_ms(folder: Path) -> float:
    """The least that a put of one client takes: two of three processes have synced it, and two round trips."""
    disks = SyncingProcesses(folder)
    wire = EchoProcess()
    syncs = median([disks.majority_seconds() for _ in range(SAMPLES)])
    trips = median([2 * wire.round_trip_seconds() for _ in range(SAMPLES)])
    wire.stop()
    disks.stop()
    return 1000 * (syncs + trips)


def longest_sync_ms(folder: Path) -> float:
    """The longest sync of a majority of three processes in a tenth of a second; the median over two seconds."""
    disks = SyncingProcesses(folder)
    longest = [0.0] * 20
    began = time.monotonic()
    while (tenth := int(10 * (time.monotonic() - began))) < len(longest):
        longest[tenth] = max(longest[tenth], disks.majority_seconds())
    disks.stop()
    return 1000 * median(longest)
