"""One half-broken machine never stops the others, and the status is not "Healthy" while a member cannot serve."""

import time
from contextlib import ExitStack, contextmanager
from functools import partial

import pytest
from testbed.client import Client
from testbed.links import CLIENT_PORT, Link
from testbed.namespaces import obstacle
from testbed.partial_failures.faults import FAULTS, MTU, PACKAGES, dropping, phases
from testbed.partial_failures.probes import RECOVERY_SECONDS
from testbed.periods import Period
from testbed.recorder import Writers
from testbed.timings import PATIENT_FLAGS

from .probed_cluster import ProbedCluster

pytestmark = [pytest.mark.root, pytest.mark.debian(*PACKAGES)]

FAULT_SECONDS = {"leader": 23, "follower": 23, "preferred": 45}
"""Leadership may return to a preferred node after 30 s."""
MAX_PAUSE_SECONDS = 4.0
"""Once the cluster has recovered from a steady fault. It allows one failed probe, but not two in a row."""
MAX_ELECTIONS = 3


@pytest.fixture
def probed_cluster(request, cleanup, programs, tmp_path, random):
    if reason := obstacle():
        (pytest.fail if request.node.get_closest_marker("nightly") else pytest.skip)(reason)
    return partial(ProbedCluster, cleanup, programs, tmp_path, random)


def choose_victim(probed, role):
    """Returns it and its peers, of which the first is a follower."""
    leader = probed.leader
    followers = [host for host in probed.hosts if host is not leader]
    victim, *peers = [*followers, leader] if role == "follower" else [leader, *followers]
    print(f"The victim is {probed.nodes[victim].node_id}, and {probed.nodes[leader].node_id} leads.")
    return victim, peers


def long_outages(probed, hosts, run, is_flapping):
    """Each return of a flapping fault may cause another outage."""
    return [
        probed.describe(host, kind, outage)
        for host in hosts
        for kind, outage in probed.probes.outages(host, run, MAX_PAUSE_SECONDS)
        if outage.end - (outage.start if is_flapping else run.start) > RECOVERY_SECONDS
    ]


def wrong_statuses(probed, periods):
    """`periods` are those of the fault. Between two, a member may have been able to serve for a moment."""
    run = Period(periods[0].start, periods[-1].end)
    for host in probed.hosts:
        for kind, outage in probed.probes.outages(host, run, RECOVERY_SECONDS):
            known = outage.start + RECOVERY_SECONDS
            # A probe notices a recovery late.
            end = outage.end if outage.end == run.end else outage.end - MAX_PAUSE_SECONDS
            windows = [Period(max(known, each.start + MAX_PAUSE_SECONDS), min(end, each.end)) for each in periods]
            if reporters := sorted({name for window in windows for name in probed.reported_healthy(window)}):
                yield f'{", ".join(reporters)} reported "Healthy", but {probed.describe(host, kind, outage)}'


def check_recovery(probed, fault, victim, elections_before):
    assert not fault.drops_packets or any(host.dropped_packets for host in probed.hosts), "the fault had no effect"
    probed.wait_healthy()
    probed.verify()
    elections = probed.elections - elections_before
    assert elections <= MAX_ELECTIONS
    assert [status for host, status in probed.exits if host is not victim or not fault.may_exit] == []


@pytest.mark.nightly(job="faults")
@pytest.mark.parametrize("size", [3, 5], ids=["three", "five"])
@pytest.mark.parametrize("is_flapping", [False, True], ids=["steady", "flapping"])
@pytest.mark.parametrize("role", FAULT_SECONDS)
@pytest.mark.parametrize("name", FAULTS)
def test_sound_nodes_serve_in_time(probed_cluster, random, size, is_flapping, role, name):
    fault, schedule = FAULTS[name], list(phases(FAULT_SECONDS[role], is_flapping, random))
    probed = probed_cluster(size, is_ext4=fault.needs_ext4, has_preferred=role == "preferred")
    victim, peers = choose_victim(probed, role)
    elections = probed.elections
    periods = []
    for on, off in schedule:
        with fault.inject(victim, peers):
            start = time.monotonic()
            print(f"The fault begins at {start - probed.origin:.1f} s, for {on:.1f} s.")
            probed.run_for(on)
            periods.append(Period(start, time.monotonic()))
        probed.run_for(off)

    run = Period(periods[0].start, periods[-1].end)
    groups = fault.sound_groups(victim, peers)
    violations = min((long_outages(probed, group, run, is_flapping) for group in groups), key=len)
    violations += wrong_statuses(probed, periods)
    assert not violations, "\n".join(violations)
    check_recovery(probed, fault, victim, elections)


@pytest.mark.parametrize(
    ("role", "name"),
    [
        pytest.param("leader", "mtu", marks=pytest.mark.ci),
        ("leader", "incoming_all"),
        ("leader", "disk_mounted_over"),
        ("follower", "outgoing_reset"),
    ],
)
def test_sound_nodes_serve_eventually(probed_cluster, role, name):
    fault, probed = FAULTS[name], probed_cluster(3, PATIENT_FLAGS)
    victim, peers = choose_victim(probed, role)
    elections = probed.elections
    with fault.inject(victim, peers):
        probed.wait_for(
            'no node to report "Healthy"',
            lambda: all(each and not each[-1][1].startswith("Healthy") for each in probed.statuses.values()),
        )
        probed.wait_for("the sound nodes to serve", partial(probed.probes.have_served, peers, time.monotonic(), 3))
    check_recovery(probed, fault, victim, elections)


@contextmanager
def saturated(probed, link, writers, size):
    """The leader's links limit the writers, but some writes must succeed."""
    site = probed.leader.site
    # All links, or the leader would rightly move to a voter that is nearer to a majority.
    probed.network.set_all(link)
    connect = partial(Client, CLIENT_PORT, 30, site.host)
    with Writers(writers, connect, lambda client, _: client.put("/v1/kv/load", b"." * size)) as load:
        yield
        assert load.acknowledged
        load.stopping.set()
        probed.network.set_all(Link())


@contextmanager
def everywhere(probed, name):
    with ExitStack() as stack:
        for host in probed.hosts:
            stack.enter_context(FAULTS[name].inject(host, []))
        yield


CONTROLS = {
    "slow_links": partial(saturated, link=Link(rtt_ms=60, mbit=0.5), writers=1, size=60_000),
    "overload": partial(saturated, link=Link(rtt_ms=30, mbit=4), writers=64, size=60_000),
    "all_starved": partial(everywhere, name="cpu"),
    "all_disks_hang": partial(everywhere, name="disk_hangs"),
    "all_links_mtu": lambda probed: dropping(probed.hosts, f"meta length > {MTU}"),
}


@pytest.mark.nightly(job="faults")
@pytest.mark.parametrize("name", CONTROLS)
@pytest.mark.parametrize("size", [3, 5], ids=["three", "five"])
def test_no_election(probed_cluster, size, name):
    # A starved node that also waits for the other tests misses the default timeouts, as a dead one would.
    flags = ["--election-timeout-min=1000", "--election-timeout-max=1500"] if name == "all_starved" else []
    probed = probed_cluster(size, flags, is_ext4=name == "all_disks_hang")
    term = probed.cluster.term
    with CONTROLS[name](probed):
        start = time.monotonic()
        probed.run_for(2 * RECOVERY_SECONDS)
        violations = list(wrong_statuses(probed, [Period(start, time.monotonic())]))
    # On saturated links, a member that serves may take longer than a probe waits.
    assert name in ("slow_links", "overload") or not violations, "\n".join(violations)
    probed.wait_healthy()
    probed.verify()
    new_terms = probed.cluster.term - term
    assert new_terms == 0
    assert probed.exits == []
