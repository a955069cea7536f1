"""The manifests for backups: kube-apiserver accepts them, and their commands work."""

import json
from contextlib import closing

import pytest
from testbed.support.backups import Raftctl
from testbed.support.commands import output_of
from testbed.support.continuous import wait_restorable

from .control_plane import MANIFEST, ControlPlane, start_control_plane

pytestmark = pytest.mark.nightly(job="integrations")


def test_the_backup_pods_are_valid_share_their_settings_and_run(programs, node, spawn, cleanup, tmp_path):
    kubernetes = ControlPlane(*start_control_plane(spawn, tmp_path, node))
    kubernetes.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/warn=restricted")

    def applied(name):
        words = ["--validate=strict", "--warnings-as-errors", "--output=json"]
        return json.loads(kubernetes.kubectl("apply", "-f", MANIFEST.with_name(name), *words))["spec"]

    job = applied("kubernetes-backup.yaml")["jobTemplate"]["spec"]["template"]
    shipper = applied("kubernetes-backup-follow.yaml")["template"]
    for field in ("image", "env", "volumeMounts", "securityContext"):
        assert shipper["spec"]["containers"][0][field] == job["spec"]["containers"][0][field]
    assert shipper["spec"]["volumes"] == job["spec"]["volumes"]

    raftctl = Raftctl(programs, tmp_path)
    raftctl.connect(node)
    raftctl.environment["RAFTCTL_REPO"] = str(tmp_path / "repo")
    commands = []
    for pod in (job, shipper):
        assert pod["metadata"]["labels"]["app"] != "raftd", "the Services would select it"
        (container,) = pod["spec"]["containers"]
        assert container["image"] == f"localhost/raftd:{output_of(programs.raftctl, '--version').split()[1]}"
        commands.append(container["command"][1:])
    raftctl(*commands[0])
    cleanup.enter_context(closing(raftctl.start(*commands[1])))
    wait_restorable(node)
