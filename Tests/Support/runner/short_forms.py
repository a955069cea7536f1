"""The scenarios that Tests/Process/long/test_scenarios.py runs, longest first."""

from dataclasses import dataclass


@dataclass(frozen=True)
class ShortForm:
    name: str
    command: str
    """Relative to scripts/prove; $RAFTD_BIN_DIR is expanded."""
    markers: tuple[str, ...] = ("extended",)


SHORT_FORMS = [
    ShortForm("torture", "torture --minutes 1 --seed 1"),
    ShortForm("stalls", "stalls --short --seed 1"),
    ShortForm("alerts", "alerts"),
    ShortForm("fleet", "fleet"),
    ShortForm("released-clients", "released-clients --short"),
    ShortForm("python-runtimes", "python-runtimes --short"),
    ShortForm("backup-drill", "backup-drill"),
    ShortForm("disk-full", "disk-full --seconds 5 --untimed", ("root",)),
    ShortForm("verdict", "verdict --untimed", ("root",)),
    ShortForm("langgraph-fleet", "langgraph-fleet --seconds 15"),
    ShortForm("proxy", "proxy --clients 20 --period 1 --listeners 6 --seconds 18 --untimed"),
    ShortForm("restarts", "restarts --clients 8 --rounds 1 --untimed"),
    ShortForm("compactions", "compactions --rounds 10 --items 3000 --mb 3 --seed 1 --untimed"),
    ShortForm("bounded", "bounded --short"),
    ShortForm("grow", "grow --seconds 1 --untimed"),
    ShortForm("upgrade", "upgrade --from $RAFTD_BIN_DIR/raftd --rounds 1 --untimed"),
    ShortForm("close", "close --seconds 3 --untimed"),
    ShortForm("contents", "contents --uploads 30 --mb 3 --large-mb 30 --untimed"),
    ShortForm("openapi", "openapi-check --short"),
    ShortForm("sim", "sim --runs 2 --jobs 1"),
    ShortForm("released", "released", ()),
]
