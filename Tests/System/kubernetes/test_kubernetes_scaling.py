"""deploy/kubernetes.yaml heals and scales under the real controllers, with real raftd processes in its pods."""

import time

import pytest
from testbed.support.commands import output_of
from testbed.support.healing import Workload, health, instance_of, wait_event, wait_healthy, wait_problem, wait_unready
from testbed.support.waiting import eventually

from .control_plane import MANIFEST, PODS, ControlPlane, start_control_plane
from .kubelet import Kubelet, pod_network

pytestmark = [pytest.mark.nightly(job="integrations"), pytest.mark.root, pytest.mark.debian("iproute2")]

REPLACE_AFTER_SECONDS = 60
"""As in the manifest."""


def names(count):
    return [f"raftd-{ordinal}" for ordinal in range(count)]


@pytest.fixture
def network(cleanup):
    return cleanup.enter_context(pod_network(8))


@pytest.fixture
def kubernetes(network, started_node, tmp_path, spawn):
    return ControlPlane(*start_control_plane(spawn, tmp_path, started_node()))


@pytest.fixture
def kubelet(kubernetes, network, programs, tmp_path, cleanup):
    """With a new cluster of three pods."""
    kubelet = Kubelet(kubernetes, network, tmp_path, lambda _: programs.raftd)
    cleanup.callback(kubelet.kill_all)
    with kubernetes.running_kubelet(kubelet.sync_pods, seconds=0.5):
        kubernetes.kubectl("apply", "-f", MANIFEST)
        wait_cluster(kubernetes, kubelet, 3)
        yield kubelet


def wait_cluster(kubernetes, kubelet, count):
    """Until the first `count` pods are ready, and are the voters of a healthy cluster. Returns their nodes."""
    kubernetes.wait_ready(names(count))
    nodes = [kubelet.nodes[name] for name in names(count)]
    wait_healthy(nodes)
    return nodes


def wait_recreated(kubelet, node):
    """Returns the process of the pod's successor."""
    return eventually(f"a new {node.node_id}", lambda: (new := kubelet.nodes.get(node.node_id)) is not node and new)


def scale(kubernetes, replicas):
    kubernetes.kubectl("scale", "statefulset/raftd", f"--replicas={replicas}")


def test_a_pod_whose_volume_is_deleted_returns_by_itself(kubernetes, kubelet):
    nodes = wait_cluster(kubernetes, kubelet, 3)
    lost = kubelet.nodes[health(nodes[0])["leader_id"]]
    survivor = next(node for node in nodes if node is not lost)
    workload = Workload()
    with workload.running(nodes):
        began = time.monotonic()
        kubernetes.kubectl("delete", f"pvc/data-{lost.node_id}", f"pod/{lost.node_id}", "--wait=false")
        assert wait_recreated(kubelet, lost).data != lost.data
        wait_problem(survivor, f"{lost.node_id} has an empty disk; will be replaced in ")
        wait_event(survivor, f"replaced the lost disk of {lost.node_id} automatically")
        nodes = wait_cluster(kubernetes, kubelet, 3)
        print(f"healthy {time.monotonic() - began:.0f} s after the deletion")
    for node in nodes:
        workload.verify(node)


def test_three_pods_grow_to_five_and_shrink_only_by_leaves(programs, kubernetes, kubelet):
    workload = Workload()
    with workload.running(wait_cluster(kubernetes, kubelet, 3)):
        began = time.monotonic()
        scale(kubernetes, 5)
        first, *_, evicted = wait_cluster(kubernetes, kubelet, 5)
        print(f"five healthy voters {time.monotonic() - began:.0f} s after scaling")

    # A drain: the pod is evicted, and finds no machine for longer than --replace-after.
    instance = instance_of(evicted)
    kubelet.unschedulable.add("raftd-4")
    eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "raftd-4"}}
    eventually(
        "the eviction", lambda: kubernetes.caller.ask("POST", f"{PODS}/raftd-4/eviction", json=eviction).status == 201
    )

    def silent_seconds():
        members = {member["node_id"]: member for member in health(first)["members"]}
        return members["raftd-4"]["silent_for"] or 0

    eventually("a long absence", lambda: silent_seconds() > REPLACE_AFTER_SECONDS + 10)
    kubelet.unschedulable.clear()
    nodes = wait_cluster(kubernetes, kubelet, 5)
    assert instance_of(nodes[4]) == instance
    workload.verify(nodes[4])

    with workload.running(nodes[:3]):
        for node in reversed(nodes[3:]):
            output_of(programs.raftctl, "leave", node.node_id, "--endpoints", first.cluster_address)
            wait_unready(node, f"node {node.node_id} was removed from cluster")
        # A pod that restarts between its leave and the scaling stays out.
        kubernetes.kubectl("delete", "pod/raftd-3", "--wait=false")
        wait_unready(wait_recreated(kubelet, nodes[3]), "node raftd-3 was removed from cluster")
        wait_cluster(kubernetes, kubelet, 3)
        scale(kubernetes, 3)
        eventually("two pods to go", lambda: list(kubernetes.pods()) == names(3))

    # The claims outlive their pods. Once its claim is deleted, a pod that has left joins again.
    kubernetes.kubectl("delete", "pvc/data-raftd-3")
    scale(kubernetes, 4)
    for node in wait_cluster(kubernetes, kubelet, 4):
        workload.verify(node)
