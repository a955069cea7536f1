"""The part --partial of scripts/measure failover."""

import shutil
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path

from testbed import namespaces
from testbed.figures import markdown_head, markdown_row
from testbed.links import Link, Network
from testbed.node import NodeFailure
from testbed.packages import require_debian
from testbed.partial_failures.connections import Connections
from testbed.partial_failures.faults import FAULTS, PACKAGES, Fault
from testbed.partial_failures.host import Host, disks_in_memory
from testbed.partial_failures.probes import RECOVERY_SECONDS, Probes
from testbed.periods import Period
from testbed.polling import wait_for
from testbed.programs import Programs
from testbed.running import fresh_folder

from benchmarks.network.stores import Etcd, Raftd, Store, try_call
from benchmarks.peers import binaries

ROWS = [name for name in FAULTS if name != "stalled_report"]
"""etcd has no connection for the health status."""
CONCURRENT_CLUSTERS = 5
LIMIT_SECONDS = 60.0
STABLE_SECONDS = 15.0
"""A trial ends once the sound nodes have served for this long."""
RESOLUTION_SECONDS = 1.0
"""The timeout of a probe, and the shortest outage that counts."""


def compare(programs: Programs, etcd: Path | None, names: list[str]) -> bool:
    """Prints the table. Returns whether raftd always recovered within RECOVERY_SECONDS."""
    if obstacle := namespaces.obstacle():
        raise NodeFailure(obstacle)
    require_debian(*PACKAGES)
    etcd = etcd or binaries.find(["etcd"], None)["etcd"]
    version = subprocess.check_output([etcd, "--version"], text=True).split()[2]
    stores: dict[str, Callable[..., Store]] = {
        "raftd": partial(Raftd, programs=programs),
        "etcd": partial(Etcd, binary=etcd),
    }
    folder = fresh_folder("failover")
    print(markdown_head("Time until all sound nodes serve again", "fault of the leader", "raftd", f"etcd {version}"))
    pool = ThreadPoolExecutor(CONCURRENT_CLUSTERS)
    try:
        rows = {
            name: [pool.submit(_trial, make, FAULTS[name], folder / name / system) for system, make in stores.items()]
            for name in dict.fromkeys(names)
        }
        for name, trials in rows.items():
            print(markdown_row(FAULTS[name].description, *(_cell(trial.result()) for trial in trials)), flush=True)
    finally:
        pool.shutdown(cancel_futures=True)
    if late := [name for name, (raftd, _) in rows.items() if raftd.result() > RECOVERY_SECONDS]:
        print(f"\nraftd took over {RECOVERY_SECONDS:g} s for {', '.join(late)}; logs are in {folder}")
    else:
        shutil.rmtree(folder)
    return not late


def _trial(make: Callable[..., Store], fault: Fault, folder: Path) -> float:
    """The seconds from the fault to the end of the last outage, in a new cluster."""
    with ExitStack() as stack:
        network = stack.enter_context(Network(3))
        network.set_all(Link(rtt_ms=2))
        disks = stack.enter_context(disks_in_memory(folder, 3, fault.needs_ext4))
        store = stack.enter_context(make(network, folder / "logs", has_tls=False, data=[disk.path for disk in disks]))
        hosts = []
        for site, disk in zip(network.sites, disks, strict=True):
            connections = stack.enter_context(closing(Connections(network.namespace(site))))
            hosts.append(Host(site, disk, partial(store.process, site), connections))
        store.form()
        probes = stack.enter_context(Probes(hosts, _send, interval=0.25))
        wait_for("all members to serve", partial(probes.have_served, hosts, time.monotonic(), 8))
        leader, _ = store.wait_roles()
        victim, *peers = sorted(hosts, key=lambda host: host.site != leader)
        with fault.inject(victim, peers):
            start = recovered = time.monotonic()
            while time.monotonic() < recovered + STABLE_SECONDS and recovered <= start + LIMIT_SECONDS:
                time.sleep(RESOLUTION_SECONDS)
                run = Period(start, time.monotonic())
                recovered = probes.recovered_at(fault.sound_groups(victim, peers), run, RESOLUTION_SECONDS)
        if fault.drops_packets and not any(host.dropped_packets for host in hosts):
            raise NodeFailure(f"the fault dropped no packet; logs are in {folder}")
    return recovered - start


def _send(host: Host, size: int | None) -> bool:
    path, fields = ("kv/range", {}) if size is None else ("kv/put", {"value": bytes(size)})
    return try_call(host.site, path, RESOLUTION_SECONDS, key=b"probe", **fields) is not None


def _cell(seconds: float) -> str:
    if seconds > LIMIT_SECONDS:
        return f"over {LIMIT_SECONDS:g} s"
    return f"{seconds:.1f} s" if seconds else f"under {RESOLUTION_SECONDS:g} s"
