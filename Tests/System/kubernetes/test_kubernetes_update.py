"""Updates of deploy/kubernetes.yaml under the real controllers, with a stand-in for the kubelet."""

import pytest
from testbed.programs import REPOSITORY
from testbed.support.commands import run

from .control_plane import MANIFEST, ControlPlane, image_of, is_ready, is_terminating, start_control_plane

pytestmark = pytest.mark.nightly(job="integrations")

NAMES = ["raftd-0", "raftd-1", "raftd-2"]
UPDATE = REPOSITORY / "deploy" / "kubernetes-update"
NEW_IMAGE, BAD_IMAGE = "localhost/raftd:new", "localhost/raftd:bad"


class Kubernetes(ControlPlane):
    """Its pods have no processes."""

    def __init__(self, caller, kubeconfig):
        super().__init__(caller, kubeconfig)
        self.broken = set()
        """Names of pods whose process does not work."""
        self.fewest_working = len(NAMES)

    def sync_pods(self, pods):
        """As with raftd, a pod is ready only while a majority works."""
        working = [name for name, pod in pods.items() if self._works(name, pod)]
        self.fewest_working = min(self.fewest_working, len(working))
        for name, pod in pods.items():
            self.advance(pod, ready=name in working and len(working) >= 2)

    def _works(self, name, pod):
        is_running = pod["status"]["phase"] == "Running" and not is_terminating(pod)
        return is_running and name not in self.broken and image_of(pod) != BAD_IMAGE


@pytest.fixture
def kubernetes(node, tmp_path, spawn):
    """With a new cluster of raftd whose pods are ready."""
    kubernetes = Kubernetes(*start_control_plane(spawn, tmp_path, node))
    with kubernetes.running_kubelet(kubernetes.sync_pods):
        kubernetes.kubectl("apply", "-f", MANIFEST)
        kubernetes.wait_ready(NAMES)
        kubernetes.fewest_working = len(NAMES)
        yield kubernetes


def assert_update_completes(kubernetes, update):
    assert update.wait(120) == 0, update.output
    assert [(image_of(pod), is_ready(pod)) for pod in kubernetes.pods().values()] == [(NEW_IMAGE, True)] * 3
    assert kubernetes.fewest_working == 2


@pytest.mark.parametrize("broken", NAMES)
def test_an_update_takes_down_no_second_pod(kubernetes, spawn, broken):
    others = [name for name in NAMES if name != broken]
    kubernetes.broken.add(broken)
    kubernetes.wait_ready(others)
    before = kubernetes.uids()
    kubernetes.set_image(NEW_IMAGE)
    assert [name for name in others if kubernetes.uids().get(name) != before[name]] == []

    update = spawn(UPDATE, env=kubernetes.environment)
    update.wait_for(f"1 of 3 pods are up to date, 2 ready; {others[0]} must wait; {others[1]} must wait")
    assert [name for name in NAMES if kubernetes.uids().get(name) != before[name]] == [broken]
    kubernetes.broken.clear()
    assert_update_completes(kubernetes, update)


def test_an_image_that_does_not_work_stops_the_update_and_can_be_replaced(kubernetes, spawn):
    kubernetes.set_image(BAD_IMAGE)
    update = spawn(UPDATE, env=kubernetes.environment)
    update.wait_for("1 of 3 pods are up to date, 2 ready; raftd-1 must wait; raftd-2 must wait")
    kubernetes.set_image(NEW_IMAGE)
    assert_update_completes(kubernetes, update)


def test_the_cluster_starts_again_after_losing_all_pods_even_without_the_first(kubernetes):
    kubernetes.broken.update(NAMES)
    kubernetes.wait_ready([])
    kubernetes.kubectl("delete", "pods", "--all")
    kubernetes.broken.difference_update(NAMES[1:])
    kubernetes.wait_ready(NAMES[1:])
    kubernetes.broken.clear()
    kubernetes.wait_ready(NAMES)


def test_no_pod_is_evicted_without_the_budget(kubernetes):
    kubernetes.kubectl("delete", "poddisruptionbudget", "raftd")
    before = kubernetes.uids()
    kubernetes.set_image(NEW_IMAGE)
    status, output = run(UPDATE, env=kubernetes.environment)
    assert status == 1 and "not found" in output
    assert kubernetes.uids() == before


def test_no_pod_is_evicted_without_a_majority(kubernetes, spawn):
    kubernetes.broken.update(NAMES[:2])
    kubernetes.wait_ready([])
    before = kubernetes.uids()
    kubernetes.set_image(NEW_IMAGE)
    update = spawn(UPDATE, env=kubernetes.environment)
    update.wait_for("0 ready; raftd-0 must wait; raftd-1 must wait; raftd-2 must wait")
    assert kubernetes.uids() == before
