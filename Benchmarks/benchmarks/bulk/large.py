"""One large heap, written and read with curl, beside the machine's limits and nginx."""

import subprocess
import time
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path

from testbed import children
from testbed.nginx import start_nginx
from testbed.ports import LOOPBACK, free_ports
from testbed.streams import MB, pieces, wait_complete

from benchmarks.hashing import software_hashing

from .bench import Bench, Figures, scratch
from .writers import three_writers

CURL = ["curl", "-q", "-fsS", "--noproxy", "*"]
HASH_PASSES = 4
"""Each node hashes the chunks, and the receiving node also the whole heap."""
RATIOS = [("upload", "plain_write"), ("upload", "three_writers"), ("read", "openssl")]


def large_heap(bench: Bench) -> Figures:
    """All reads come from the page cache."""
    with scratch() as home:
        file = home / "large"
        with open(file, "wb") as output:
            output.writelines(pieces("large", bench.size))
        seconds = {"three_writers": _writers(bench.size, software_hashing(bench.size, HASH_PASSES))}
        seconds |= _raftd(bench, file)
        seconds |= {"openssl": _timed("openssl", "dgst", "-sha256", file), "nginx_read": _nginx(file)}
        seconds |= {"plain_write": _writers(bench.size, nullcontext())}
    figures = {f"{name}_mb_per_s": bench.size / MB / taken for name, taken in seconds.items()}
    for own, other in RATIOS:
        figures[f"{own}_over_{other}"] = seconds[other] / seconds[own]
    return figures


def _timed(*command: str | Path) -> float:
    began = time.monotonic()
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)
    return time.monotonic() - began


def _writers(size: int, beside: AbstractContextManager[None]) -> float:
    with scratch() as folder:
        began = time.monotonic()
        with three_writers(folder, size), beside:
            pass
        return time.monotonic() - began


def _raftd(bench: Bench, file: Path) -> Figures:
    with bench.cluster() as cluster:
        url = f"{cluster.wait_leader().url}/v1/heaps/large"
        upload = _timed(*CURL, "-T", file, url)
        return {"upload": upload, "upload_until_all_hold": upload + wait_complete(cluster), "read": _timed(*CURL, url)}


def _nginx(file: Path) -> float:
    (port,) = free_ports(1)
    folders = "".join(f"{kind}_temp_path {kind}; " for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    server = f"server {{ listen {LOOPBACK}:{port}; root {file.parent}; }}"
    configuration = file.with_name("nginx.conf")
    configuration.write_text(f"events {{}} http {{ access_log off; sendfile on; {folders}{server} }}")
    nginx = start_nginx(configuration, port)
    try:
        return _timed(*CURL, f"http://{LOOPBACK}:{port}/{file.name}")
    finally:
        children.stop(nginx)
