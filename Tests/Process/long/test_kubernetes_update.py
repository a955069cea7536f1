"""Updates of deploy/kubernetes.yaml under the real controllers, with a stand-in for the kubelet."""

import json
import os
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from support.commands import output_of, run
from support.kubernetes import start_apiserver, start_component
from support.waiting import eventually
from testbed.programs import REPOSITORY

pytestmark = pytest.mark.nightly

PODS = "/api/v1/namespaces/default/pods"
STATEFUL_SET = "/apis/apps/v1/namespaces/default/statefulsets/raftd"
BUDGET = "/apis/policy/v1/namespaces/default/poddisruptionbudgets/raftd"
NAMES = ["raftd-0", "raftd-1", "raftd-2"]
UPDATE = REPOSITORY / "deploy" / "kubernetes-update"
NEW_IMAGE, BAD_IMAGE = "localhost/raftd:new", "localhost/raftd:bad"


def image_of(pod):
    return pod["spec"]["containers"][0]["image"]


def is_ready(pod):
    conditions = {each["type"]: each["status"] for each in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and "deletionTimestamp" not in pod["metadata"]


class Kubernetes:
    """A control plane. `run_kubelet` stands in for the scheduler and the kubelets."""

    def __init__(self, caller, kubeconfig):
        self.caller = caller
        self.environment = os.environ | {"KUBECONFIG": str(kubeconfig), "KUBECACHEDIR": str(kubeconfig.parent)}
        self.broken = set()
        """Names of pods whose process does not work."""
        self.stopping = threading.Event()
        self.fewest_working = len(NAMES)

    def kubectl(self, *words):
        return output_of("kubectl", *words, env=self.environment)

    def get(self, path):
        return self.caller.ask("GET", path).json()

    def pods(self):
        return {pod["metadata"]["name"]: pod for pod in self.get(PODS)["items"]}

    def uids(self):
        """Of the pods that are not being deleted."""
        metadata = [pod["metadata"] for pod in self.pods().values()]
        return {each["name"]: each["uid"] for each in metadata if "deletionTimestamp" not in each}

    def wait_ready(self, names):
        """Until exactly these pods are ready, and the controllers know it."""
        eventually(
            f"{names} to be ready", lambda: [name for name, pod in self.pods().items() if is_ready(pod)] == names
        )
        eventually("the budget", lambda: self.get(BUDGET)["status"]["currentHealthy"] == len(names))
        eventually("the status", lambda: self.get(STATEFUL_SET)["status"].get("readyReplicas", 0) == len(names))

    def set_image(self, image):
        """Returns when the controller has acted on the change: it reports a generation only after that."""
        self.kubectl("set", "image", "statefulset/raftd", f"raftd={image}")
        generation = self.get(STATEFUL_SET)["metadata"]["generation"]
        eventually("the controller", lambda: self.get(STATEFUL_SET)["status"]["observedGeneration"] == generation)

    def run_kubelet(self):
        """As with raftd, a pod is ready only while a majority works."""
        while not self.stopping.wait(0.1):
            pods = self.pods()
            working = [name for name, pod in pods.items() if self._works(name, pod)]
            self.fewest_working = min(self.fewest_working, len(working))
            for name, pod in pods.items():
                self._advance(name, pod, ready=name in working and len(working) >= 2)

    def _works(self, name, pod):
        is_running = pod["status"]["phase"] == "Running" and "deletionTimestamp" not in pod["metadata"]
        return is_running and name not in self.broken and image_of(pod) != BAD_IMAGE

    def _advance(self, name, pod, ready):
        path, uid = f"{PODS}/{name}", {"uid": pod["metadata"]["uid"]}
        if "deletionTimestamp" in pod["metadata"]:
            answer = self.caller.ask("DELETE", path, json={"gracePeriodSeconds": 0, "preconditions": uid})
        elif "nodeName" not in pod["spec"]:
            binding = {"metadata": {"name": name} | uid, "target": {"name": f"node-of-{name}"}}
            answer = self.caller.ask("POST", f"{path}/binding", json=binding)
        elif pod["status"]["phase"] != "Running" or is_ready(pod) != ready:
            status = {"phase": "Running", "conditions": [{"type": "Ready", "status": str(ready)}]}
            answer = self.caller.ask("PUT", f"{path}/status", json=pod | {"status": status})
        else:
            return
        assert answer.status in (200, 201, 404, 409), answer


@pytest.fixture
def control_plane(node, tmp_path, spawn):
    caller = start_apiserver(spawn, tmp_path, f"--etcd-servers={node.url}")
    kubeconfig = tmp_path / "kubeconfig"
    server = {"server": f"https://127.0.0.1:{caller.port}", "certificate-authority": str(caller.access.authorities)}
    configuration = {
        "clusters": [{"name": "test", "cluster": server}],
        "users": [{"name": "test", "user": {"token": "secret"}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "current-context": "test",
    }
    kubeconfig.write_text(json.dumps(configuration))
    start_component(
        spawn,
        tmp_path,
        "kube-controller-manager",
        """--kubeconfig=kubeconfig --secure-port=0 --leader-elect=false
        --controllers=statefulset,disruption,serviceaccount""",
    )
    return Kubernetes(caller, kubeconfig)


@pytest.fixture
def kubernetes(control_plane):
    """With a new cluster of raftd whose pods are ready."""
    with ThreadPoolExecutor(1) as pool:
        kubelet = pool.submit(control_plane.run_kubelet)
        try:
            control_plane.kubectl("apply", "-f", REPOSITORY / "deploy" / "kubernetes.yaml")
            control_plane.wait_ready(NAMES)
            control_plane.fewest_working = len(NAMES)
            yield control_plane
        finally:
            control_plane.stopping.set()
            kubelet.result()


def assert_update_completes(kubernetes, update):
    assert update.wait(120) == 0, update.output
    assert [(image_of(pod), is_ready(pod)) for pod in kubernetes.pods().values()] == [(NEW_IMAGE, True)] * 3
    assert kubernetes.fewest_working == 2


def test_a_healthy_update_replaces_one_pod_at_a_time(kubernetes, spawn):
    kubernetes.set_image(NEW_IMAGE)
    assert_update_completes(kubernetes, spawn(UPDATE, env=kubernetes.environment))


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
