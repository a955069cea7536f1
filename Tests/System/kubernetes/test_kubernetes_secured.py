"""The secured installation of docs/etcd/kubernetes.md, under the real controllers and with real raftd processes.

Nothing serves `kubectl exec`, and the backups' controllers do not run. The test starts those commands itself, with
the variables and Secrets of their pods."""

import json
import shlex

import pytest
from testbed import manual
from testbed.programs import REPOSITORY
from testbed.support.commands import output_of
from testbed.support.healing import wait_healthy
from testbed.support.waiting import eventually

from .control_plane import ControlPlane, start_control_plane
from .kubelet import Kubelet, passes_probe, pod_network

pytestmark = [pytest.mark.nightly(job="integrations"), pytest.mark.root, pytest.mark.debian("iproute2", "rclone")]

SUFFIXES = ["", ".default", ".default.svc", ".default.svc.cluster.local"]
KUBECTL = """
kubectl() { if [[ $1 == exec ]]; then bash "exec/${2#*/}" "${@:4}"; else command kubectl "$@"; fi; }
"""
"""Runs `kubectl exec NAME -- COMMAND` through the script exec/NAME."""


class Operator:
    """Types the page's commands in a folder that has the repository's deploy/."""

    def __init__(self, kubernetes, programs, folder):
        self.folder = folder
        path = f"{programs.raftctl.parent}:{kubernetes.environment['PATH']}"
        self._environment = kubernetes.environment | {"PATH": path, "HOME": str(folder)}
        (folder / "exec").mkdir(parents=True)
        (folder / "deploy").symlink_to(REPOSITORY / "deploy")

    def allow_exec(self, name, launcher):
        (self.folder / "exec" / name).write_text(f'exec {shlex.join(launcher)} "$@"\n')

    def type(self, commands):
        script = f"{manual.PRELUDE}\n{KUBECTL}\n{manual.checked(commands)}"
        return output_of("bash", "-c", script, cwd=self.folder, env=self._environment, seconds=400)


def block(text):
    (found,) = (each for each in manual.blocks("docs/etcd/kubernetes.md") if text in each)
    return found


@pytest.fixture
def network(cleanup):
    return cleanup.enter_context(pod_network(6))


def test_the_documented_commands_install_a_cluster_that_is_ready_for_production(
    network, started_node, programs, spawn, cleanup, tmp_path
):
    if output_of("stat", "--file-system", "--format=%T", tmp_path).strip() == "tmpfs":
        pytest.skip("volumes in memory are not ready for production: set TMPDIR to a folder on a disk")
    kubernetes = ControlPlane(*start_control_plane(spawn, tmp_path, started_node()))
    kubelet = Kubelet(kubernetes, network, tmp_path, lambda _: programs.raftd)
    cleanup.callback(kubelet.kill_all)
    cleanup.enter_context(kubernetes.running_kubelet(kubelet.sync_pods, seconds=0.5))
    operator = Operator(kubernetes, programs, tmp_path / "operator")

    def wait_cluster(count):
        names = [f"raftd-{ordinal}" for ordinal in range(count)]
        kubernetes.wait_ready(names)
        wait_healthy([kubelet.nodes[name] for name in names])
        operator.allow_exec("raftd-0", kubelet.nodes["raftd-0"].site.launcher)

    def status_of(host, *options):
        """Of a request that reaches raftd-1 under this name, and verifies its certificate."""
        route = f"{host}:8001:{kubelet.nodes['raftd-1'].site.host}"
        words = ["curl", "-q", "-sS", "--noproxy", "*", "--resolve", route, "--cacert", operator.folder / "ca.pem"]
        return output_of(*words, "-o", "/dev/null", "-w", "%{http_code}", *options, f"https://{host}:8001/v1/kv/a")

    def bearer(file):
        return "--header", f"Authorization: Bearer {(operator.folder / file).read_text().strip()}"

    start, first_token = block("kubectl apply -k").rstrip().rsplit("\n", 1)
    operator.type(start)
    operator.allow_exec("raftd-0", kubelet.nodes["raftd-0"].site.launcher)
    assert status_of("raftd") == "401"
    operator.type(first_token)
    kubernetes.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/warn=restricted")
    kubernetes.kubectl("apply", "-k", REPOSITORY / "deploy", "--validate=strict", "--warnings-as-errors")

    operator.type(block("token create chat"))
    assert status_of("raftd") == "401"
    assert status_of("raftd", *bearer("chat.token")) == "403"
    assert status_of("raftd", *bearer("admin.token"), "-X", "PUT", "-d", "1") in ("200", "201")
    for name in ("raftd", "raftd-peers", "raftd-1.raftd-peers"):
        for suffix in SUFFIXES:
            assert status_of(name + suffix, *bearer("admin.token")) == "200"
    assert passes_probe(kubelet.nodes["raftd-1"], kubernetes.pods()["raftd-1"], "livenessProbe")

    before = kubernetes.uids()
    kubernetes.set_image("localhost/raftd:new")
    operator.type("deploy/kubernetes-update  # all 3 pods are up to date and ready")
    assert not set(before.values()) & set(kubernetes.uids().values())
    wait_cluster(3)

    operator.type(block("--replicas 5"))
    wait_cluster(5)
    operator.type(block("raftctl leave"))
    eventually("two pods to go", lambda: len(kubernetes.pods()) == 3)
    wait_cluster(3)

    (tmp_path / "buckets").mkdir()
    (operator.folder / "rclone.conf").write_text(f"[s3]\ntype = alias\nremote = {tmp_path / 'buckets'}\n")
    operator.type(block("token create backup"))

    def container_of(template):
        """Its launcher and its command."""
        launcher = kubelet.launcher(template | {"metadata": {"namespace": "default"}})
        return launcher, [programs.raftctl, *template["spec"]["containers"][0]["command"][1:]]

    def spec_of(resource):
        return json.loads(kubernetes.kubectl("get", resource, "--output=json"))["spec"]

    launcher, command = container_of(spec_of("cronjob/raftd-backup")["jobTemplate"]["spec"]["template"])
    output_of(*launcher, *command)
    launcher, command = container_of(spec_of("deployment/raftd-backup-follow")["template"])
    spawn(*launcher, *command)
    operator.allow_exec("raftd-backup-follow", launcher)
    report = operator.type(block("health --production"))
    print(report)
    assert "missing-volumes" not in report

    before = set(kubernetes.uids().values())
    kubernetes.kubectl("delete", "persistentvolumeclaims,pods", "--all", "--wait=false")
    eventually("new pods", lambda: not before & set(kubernetes.uids().values()))
    wait_cluster(3)
    assert status_of("raftd") == status_of("raftd", *bearer("admin.token")) == "401"
