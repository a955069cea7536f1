"""A stand-in for the scheduler and the kubelets that runs raftd with each pod's own arguments and variables.

A pod gets the next host of a `Network`, so its IP address changes when it is recreated. In its mount namespace, its
volume claim is a directory, and /etc/hosts has the names of the headless service."""

import re
from collections import deque

from testbed.node import Node, Site
from testbed.programs import REPOSITORY

from .control_plane import CLAIMS, image_of, is_terminating

ENTRYPOINT_FLAGS = ["--config", str(REPOSITORY / "deploy" / "debian" / "raftd.json")]
IMAGE_VARIABLES = {"RAFTD_HTTP_HOST": "0.0.0.0"}
"""Both as in deploy/container/Containerfile."""
MOUNTS = """
mount --bind "$1/hosts" /etc/hosts
mount --bind "$1/nsswitch.conf" /etc/nsswitch.conf
mount -t tmpfs tmpfs "$(dirname "$3")"
mkdir "$3"
mount --bind "$2" "$3"
shift 3
exec "$@"
"""
"""Its arguments are the kubelet's folder, the volume, its mount point, and a command."""
HOSTS_BYTES = 4096


def expand(text, variables):
    return re.sub(r"\$\((\w+)\)", lambda match: variables[match[1]], text)


def variables_of(pod):
    variables = dict(IMAGE_VARIABLES)
    for each in pod["spec"]["containers"][0]["env"]:
        if "valueFrom" in each:
            part, field = each["valueFrom"]["fieldRef"]["fieldPath"].split(".")
            variables[each["name"]] = pod[part][field]
        else:
            variables[each["name"]] = expand(each["value"], variables)
    return variables


class Kubelet:
    """`sync_pods` must always run in the same thread, with which the processes end."""

    def __init__(self, control_plane, network, folder, binary_of):
        """`binary_of` returns the raftd of an image."""
        self.nodes = {}
        """The processes, by the name of their pod."""
        self.unschedulable = set()
        """Names of pods that stay pending."""
        self._control_plane = control_plane
        self._free_sites = deque(network.sites)
        self._folder = folder
        self._binary_of = binary_of
        self._placements = {}
        """The site and the DNS name of each process."""
        (folder / "nsswitch.conf").write_text("hosts: files\n")
        (folder / "hosts").touch()

    def sync_pods(self, pods):
        for name, pod in pods.items():
            node = self.nodes.get(name)
            if is_terminating(pod):
                if node is None or self._terminate(node):
                    self._control_plane.advance(pod, ready=False)
            elif node:
                # A real kubelet would restart it, and hide the crash.
                node.check_running()
                self._control_plane.advance(pod, ready=node.is_ready)
            elif name not in self.unschedulable and (volume := self._volume(pod)):
                self._control_plane.advance(pod, ready=False)
                if "nodeName" in pod["spec"]:
                    self._start(pod, volume)

    def kill_all(self):
        for node in self.nodes.values():
            node.kill()

    def _volume(self, pod):
        """The directory of the pod's claim; None while that is missing or being deleted."""
        (volume,) = pod["spec"]["volumes"]
        claim = self._control_plane.get(f"{CLAIMS}/{volume['persistentVolumeClaim']['claimName']}")
        if claim["kind"] != "PersistentVolumeClaim" or is_terminating(claim):
            return None
        return self._folder / f"volume-{claim['metadata']['uid']}"

    def _start(self, pod, volume):
        name, spec = pod["metadata"]["name"], pod["spec"]
        (container,) = spec["containers"]
        (mount,) = container["volumeMounts"]
        ports = {port["name"]: port["containerPort"] for port in container["ports"]}
        variables = variables_of(pod)
        arguments = [expand(argument, variables) for argument in container["args"]]

        site = self._free_sites.popleft()
        self._placements[name] = site, f"{spec['hostname']}.{spec['subdomain']}.{pod['metadata']['namespace']}.svc"
        self._publish_names()
        volume.mkdir(exist_ok=True)
        mounts = ("unshare", "--mount", "sh", "-ec", MOUNTS, "sh", str(self._folder), str(volume), mount["mountPath"])
        environment = ("env", *(f"{key}={value}" for key, value in variables.items()))
        node = Node(
            name,
            ports["cluster"],
            ports["client"],
            [str(self._binary_of(image_of(pod))), *ENTRYPOINT_FLAGS, *arguments],
            volume / "data",
            self._folder / f"{name}.log",
            Site(site.host, launcher=(*site.launcher, *mounts, *environment)),
        )
        node.start()
        self.nodes = self.nodes | {name: node}

    def _terminate(self, node):
        """True once the process has exited."""
        if node.is_expected:
            node.ask_to_stop()
        if node.is_running:
            return False
        assert node.process.returncode == 0, node.last_words()
        self.nodes = {name: each for name, each in self.nodes.items() if each is not node}
        self._free_sites.append(self._placements.pop(node.node_id)[0])
        self._publish_names()
        return True

    def _publish_names(self):
        """One write in place: the file is bind-mounted, and no lookup may find it truncated."""
        lines = [f"{site.host} {name}\n" for site, name in self._placements.values()]
        with open(self._folder / "hosts", "r+") as hosts:
            hosts.write("".join(lines).ljust(HOSTS_BYTES, "\n"))
