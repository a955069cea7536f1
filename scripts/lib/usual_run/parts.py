"""The parts of the usual run, and which of them share the machine."""

from dataclasses import dataclass
from enum import Enum


class Lane(Enum):
    """The parts of a lane run one after the other. Nodes go by the clock, so only few lanes run at a time."""

    ALONE = "takes all cores, has a bound on time, or keeps the disk busy"
    WAITING = "mostly waits, or is short: beside a busy part"
    BUSY = "takes a core: beside a waiting part"
    BACKGROUND = "builds, and starts no nodes: beside both, at low priority"


@dataclass(frozen=True)
class Part:
    name: str
    lane: Lane
    command: str
    """Relative to `scripts`; $RAFTD_BIN_DIR is filled in."""
    needs_root: bool = False


PARTS = [
    Part("swift", Lane.ALONE, "lib/swift-tests run"),
    Part("instructions", Lane.ALONE, "prove/processes long/test_instructions.py"),
    Part("page", Lane.ALONE, "prove/page"),
    Part("grow", Lane.ALONE, "prove/grow --seconds 1"),
    Part("bounded", Lane.ALONE, "prove/bounded --short"),
    # Each node is back before nginx tries it again: one that still reads its log answers 503.
    Part("proxy", Lane.ALONE, "prove/proxy --clients 20 --period 1 --listeners 6 --seconds 18"),
    Part("restarts", Lane.ALONE, "prove/restarts --clients 8 --rounds 1"),
    Part("processes", Lane.WAITING, "prove/processes"),
    Part("javascript", Lane.WAITING, "prove/javascript"),
    Part("released", Lane.WAITING, "prove/released"),
    Part("upgrade", Lane.WAITING, "prove/upgrade --from $RAFTD_BIN_DIR/raftd --rounds 1"),
    Part("close", Lane.WAITING, "prove/close --seconds 3"),
    Part("disk-full", Lane.WAITING, "prove/disk-full --seconds 5", needs_root=True),
    Part("verdict", Lane.WAITING, "prove/verdict --untimed", needs_root=True),
    Part("alerts", Lane.WAITING, "prove/alerts"),
    Part("openapi", Lane.WAITING, "prove/openapi-check --short"),
    Part("sim", Lane.WAITING, "prove/sim --runs 2 --jobs 1"),
    Part("python-client", Lane.BUSY, "prove/python-client"),
    Part("langgraph", Lane.BUSY, "prove/langgraph"),
    Part("mcp-sdk", Lane.BUSY, "prove/mcp-sdk"),
    Part("contents", Lane.BUSY, "prove/contents --uploads 30 --mb 3 --large-mb 30"),
    Part("fleet", Lane.BUSY, "prove/fleet"),
    Part("langgraph-fleet", Lane.BUSY, "prove/langgraph-fleet --seconds 15"),
    Part("backups", Lane.BUSY, "prove/processes backups"),
    Part("backup-drill", Lane.BUSY, "prove/backup-drill"),
    Part("stalls", Lane.BUSY, "prove/stalls --short --seed 1"),
    Part("torture", Lane.BUSY, "prove/processes long/test_torture.py"),
    Part("mutants", Lane.BACKGROUND, "prove/processes long/test_mutants.py"),
]

DEBIAN_PACKAGES = [
    "chromium",
    "e2fsprogs",
    "etcd-client",
    "etcd-server",
    "iproute2",
    "jq",
    "nginx",
    "nodejs",
    "prometheus",
    "rclone",
    "strace",
    "valgrind",
]
ENVIRONMENTS = {
    "processes": "Tests/Process",
    "page": "Tests/Page",
    "openapi-check": "Tests/OpenAPI",
    "mcp-sdk": "Tests/SDK",
    "javascript": "clients/javascript",
    "python-client": "clients/python",
    "s3": "scripts/lib/s3",
}
"""With the folders of their requirements. Each part installs what it needs; a whole run does so during the build."""
