"""Under random faults, the health status, the alerts and the timeline all say whether writes really succeed."""

import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

import pytest
from testbed.namespaces import obstacle
from testbed.support.waiting import eventually

from .faulty_cluster import FAULTS, FaultyCluster, accepts_write, foreign_certificate, full_disk, hang
from .promtool import Scrape, fired_alerts

pytestmark = [pytest.mark.root, pytest.mark.debian("iproute2", "prometheus")]

SAMPLES = 5
"""A state is lasting if so many samples in a row find it."""
SAMPLE_PAUSE_SECONDS = 1
RESPONSE_SECONDS = 5
OUTAGE_KINDS = {"no_leader", "outage"}


@dataclass(frozen=True)
class Sample:
    """Of one node. The documents are None if it did not respond."""

    accepts_write: bool
    scrape: Scrape
    health: dict | None
    timeline: dict | None

    @property
    def opinions(self):
        """For each source that responded, whether it reports an outage."""
        found = {}
        if self.health:
            found["health status"] = self.health["status"] == "critical"
        if self.scrape.values["up"]:
            found["metric"] = self.scrape.values.get("raftd_health_status") == 2
        if self.timeline:
            lasting = {period["kind"] for period in self.timeline["periods"] if period["end"] is None}
            found["timeline"] = bool(lasting & OUTAGE_KINDS)
        return found


def take_samples(nodes, written):
    """By node ID. Writes go to the nodes in `written`."""

    def sample(node):
        with ThreadPoolExecutor(4) as pool:
            paths = ["/metrics", "/v1/cluster", "/v1/cluster/timeline"]
            responses = pool.map(lambda path: node.ask(path, RESPONSE_SECONDS), paths)
            is_accepted = node in written and accepts_write(node)
        metrics, health, timeline = (each if each and each.status == 200 else None for each in responses)
        scrape = Scrape.parse(time.monotonic(), metrics and metrics.text)
        return Sample(is_accepted, scrape, health and health.json(), timeline and timeline.json())

    with ThreadPoolExecutor(len(nodes)) as pool:
        return dict(zip((node.node_id for node in nodes), pool.map(sample, nodes), strict=True))


def writable(samples):
    return {node_id for node_id, sample in samples.items() if sample.accepts_write}


def contradictions(samples):
    """No node may deny an outage. Without one, only nodes that fail their own clients may report one."""
    serving = writable(samples)
    return {
        f"the {source} of {node_id} reports {'an' if is_outage else 'no'} outage"
        for node_id in serving or samples
        for source, is_outage in samples[node_id].opinions.items()
        if is_outage == bool(serving)
    }


def wait_noticed(nodes):
    """Until the faults are reported, without contradictions. Returns the last samples, also if that never happens."""
    deadline = time.monotonic() + 60
    while True:
        samples = take_samples(nodes, nodes)
        is_healthy = any(sample.health and sample.health["status"] == "healthy" for sample in samples.values())
        if (not is_healthy and not contradictions(samples)) or time.monotonic() > deadline:
            return samples
        time.sleep(SAMPLE_PAUSE_SECONDS)


def lasting_state(nodes):
    """SAMPLES samples in which the same nodes accept writes, or None if that or their leader has changed."""
    first = wait_noticed(nodes)
    serving = writable(first)

    def terms(samples):
        return [samples[node_id].scrape.values.get("raftd_raft_term") for node_id in sorted(serving)]

    # Like an application, the probes stay with the nodes that serve.
    written = [node for node in nodes if node.node_id in serving] or nodes
    history = []
    for _ in range(SAMPLES):
        time.sleep(SAMPLE_PAUSE_SECONDS)
        history.append(take_samples(nodes, written))
        if writable(history[-1]) != serving or terms(history[-1]) != terms(first):
            return None
    return history


def judge(history, folder):
    """Returns what is wrong, and prints what was found."""
    is_outage = not writable(history[0])
    scrapes = {node_id: [each[node_id].scrape for each in history] for node_id in history[0]}
    alerts = fired_alerts(scrapes, folder)
    print(f"  writes succeed at {sorted(writable(history[0]))}; alerts: {sorted(alerts)}")
    for node_id, sample in history[-1].items():
        health = sample.health or {"verdict": "no response", "troubles": []}
        print(f"  {node_id}:", [problem.get("kind") for problem in health["troubles"]], health["verdict"])
    wrong = sorted(set().union(*map(contradictions, history)))
    pages = sorted(name for name, severity in alerts if severity == "critical")
    if len(pages) != int(is_outage):
        wrong.append(f"the critical alerts are {pages}")
    if is_outage and all(severity != "critical" for _, severity in fired_alerts(scrapes, folder, is_idle=True)):
        wrong.append("no critical alert fires while clients are idle")
    if not alerts:
        wrong.append("no alert fires")
    return [f"writes {'fail' if is_outage else 'succeed'}, but {text}" for text in wrong]


def wait_recovered(nodes):
    def is_recovered():
        samples = take_samples(nodes, nodes)
        tolerances = {sample.health and sample.health["fault_tolerance"] for sample in samples.values()}
        return len(writable(samples)) == len(nodes) and tolerances == {len(nodes) // 2} and not contradictions(samples)

    eventually("all nodes to serve, and to report no outage", is_recovered)


def draw_faults(nodes, rounds, random):
    """The first rounds have full disks on a majority, any fault on one node, and any faults on a majority."""
    majority = len(nodes) // 2 + 1
    yield [(full_disk, node) for node in random.sample(nodes, random.randint(majority, len(nodes)))]
    for count in [1, majority, *(random.randint(1, len(nodes)) for _ in range(rounds - 3))]:
        yield [(random.choice(FAULTS), node) for node in random.sample(nodes, count)]


@pytest.mark.parametrize(
    ("size", "rounds"),
    [
        pytest.param(3, 3, id="short", marks=pytest.mark.extended),
        pytest.param(3, 25, id="full-three", marks=pytest.mark.nightly(job="faults")),
        pytest.param(5, 15, id="full-five", marks=pytest.mark.nightly(job="faults")),
    ],
)
def test_an_outage_pages_once_and_nothing_else_does(request, cleanup, programs, tmp_path, seed, random, size, rounds):
    if reason := obstacle():
        (pytest.fail if request.node.get_closest_marker("nightly") else pytest.skip)(reason)
    print(f"RAFTD_TEST_SEED={seed}")
    faulty = FaultyCluster(cleanup, programs, tmp_path, size)
    wait_recovered(faulty.nodes)
    failures = []
    for faults in draw_faults(faulty.nodes, rounds, random):
        description = ", ".join(f"{fault.__name__} of {node.node_id}" for fault, node in faults)
        print(f"{description}, while {faulty.cluster.wait_leader().node_id} leads")
        with faulty.suffering(faults):
            history = eventually("a lasting state", lambda: lasting_state(faulty.nodes))
        failures += [f"{description}: {text}" for text in judge(history, tmp_path)]
        wait_recovered(faulty.nodes)
    assert not failures, "\n".join(failures)


@pytest.mark.extended
@pytest.mark.parametrize("fault", [full_disk, hang], ids=lambda fault: fault.__name__)
def test_a_former_leader_that_reaches_nobody_reports_the_outage(cleanup, programs, tmp_path, fault):
    if reason := obstacle():
        pytest.skip(reason)
    faulty = FaultyCluster(cleanup, programs, tmp_path, 3)
    wait_recovered(faulty.nodes)
    leader = faulty.cluster.wait_leader()
    other = next(node for node in faulty.nodes if node is not leader)
    with faulty.suffering([(fault, other), (foreign_certificate, leader)]):
        history = eventually("a lasting state", lambda: lasting_state(faulty.nodes))
    assert judge(history, tmp_path) == []
