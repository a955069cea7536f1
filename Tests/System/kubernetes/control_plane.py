"""The real controllers of a StatefulSet. Tests stand in for the scheduler and the kubelets."""

import json
import os
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from testbed.programs import REPOSITORY
from testbed.support.commands import output_of
from testbed.support.waiting import eventually

from .kubernetes import start_apiserver, start_component

MANIFEST = REPOSITORY / "deploy" / "kubernetes.yaml"
CLAIMS = "/api/v1/namespaces/default/persistentvolumeclaims"
PODS = "/api/v1/namespaces/default/pods"
SECRETS = "/api/v1/namespaces/default/secrets"
STATEFUL_SET = "/apis/apps/v1/namespaces/default/statefulsets/raftd"
BUDGET = "/apis/policy/v1/namespaces/default/poddisruptionbudgets/raftd"


def image_of(pod):
    return pod["spec"]["containers"][0]["image"]


def is_terminating(resource):
    return "deletionTimestamp" in resource["metadata"]


def is_ready(pod):
    conditions = {each["type"]: each["status"] for each in pod["status"].get("conditions", [])}
    return conditions.get("Ready") == "True" and not is_terminating(pod)


def start_control_plane(spawn, folder, store):
    """`store` is the node that serves as etcd. Returns the arguments of a `ControlPlane`."""
    caller = start_apiserver(spawn, folder, f"--etcd-servers={store.url}")
    kubeconfig = folder / "kubeconfig"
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
        folder,
        "kube-controller-manager",
        """--kubeconfig=kubeconfig --secure-port=0 --leader-elect=false
        --controllers=statefulset,disruption,serviceaccount,pvc-protection""",
    )
    return caller, kubeconfig


class ControlPlane:
    def __init__(self, caller, kubeconfig):
        self.caller = caller
        self.environment = os.environ | {"KUBECONFIG": str(kubeconfig), "KUBECACHEDIR": str(kubeconfig.parent)}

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

    @contextmanager
    def running_kubelet(self, sync_pods, seconds=0.1):
        """A thread passes the pods to `sync_pods` at this interval. The exit raises its error, if it had one."""
        stopping = threading.Event()

        def run():
            while not stopping.wait(seconds):
                sync_pods(self.pods())

        with ThreadPoolExecutor(1) as pool:
            kubelet = pool.submit(run)
            try:
                yield
            finally:
                stopping.set()
                kubelet.result()

    def advance(self, pod, ready):
        """Takes the pod's next step: finishes its deletion, schedules it, or reports its status."""
        name, uid = pod["metadata"]["name"], {"uid": pod["metadata"]["uid"]}
        path = f"{PODS}/{name}"
        if is_terminating(pod):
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
