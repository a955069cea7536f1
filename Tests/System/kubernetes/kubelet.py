"""A stand-in for the scheduler and the kubelets that runs raftd with each pod's own arguments and variables.

A pod gets the next host of a `Network`, so its IP address changes when it is recreated. In its mount namespace, its
volume claim is a directory, and /etc/hosts has the names of the headless service. Other volumes are not mounted: the
pod's variables get the path of a directory instead. Processes run as the test's user."""

import re
import ssl
from base64 import b64decode
from collections import deque
from contextlib import closing
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from pathlib import Path
from tempfile import mkdtemp

import pytest
from testbed.links import Network
from testbed.namespaces import obstacle
from testbed.node import Node, Site
from testbed.programs import REPOSITORY

from .control_plane import CLAIMS, SECRETS, image_of, is_terminating
from .kubernetes import require_binaries

ENTRYPOINT_FLAGS = ["--config", str(REPOSITORY / "deploy" / "debian" / "raftd.json")]
IMAGE_VARIABLES = {"RAFTD_HTTP_HOST": "0.0.0.0"}
"""Both as in deploy/container/Containerfile."""
MOUNT_NAMES = """
mount --bind "$1/hosts" /etc/hosts
mount --bind "$1/nsswitch.conf" /etc/nsswitch.conf
shift
exec "$@"
"""
"""Its arguments are the kubelet's folder and a command."""
MOUNT_CLAIM = """
mount -t tmpfs tmpfs "$(dirname "$2")"
mkdir "$2"
mount --bind "$1" "$2"
shift 2
exec "$@"
"""
"""Its arguments are the volume, its mount point, and a command."""
HOSTS_BYTES = 4096


def pod_network(count):
    """Hosts for so many pods. The test and the control plane run in the namespace of its clients."""
    if reason := obstacle():
        pytest.skip(reason)
    # The namespace has no route to a package registry.
    require_binaries()
    return Network(count)


def expand(text, variables):
    return re.sub(r"\$\((\w+)\)", lambda match: variables[match[1]], text)


def passes_probe(node, pod, kind):
    """Like a kubelet, it sends no token and does not verify the certificate."""
    (container,) = pod["spec"]["containers"]
    request = container[kind]["httpGet"]
    (port,) = (each["containerPort"] for each in container["ports"] if each["name"] == request["port"])
    if request["scheme"] == "HTTPS":
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.verify_mode = ssl.CERT_NONE
        connection = HTTPSConnection(node.site.host, port, timeout=2, context=context)
    else:
        connection = HTTPConnection(node.site.host, port, timeout=2)
    with closing(connection):
        try:
            connection.request("GET", request["path"])
            return connection.getresponse().status == 200
        except (OSError, HTTPException):
            return False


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
                self._control_plane.advance(pod, ready=passes_probe(node, pod, "readinessProbe"))
            elif name not in self.unschedulable and (volume := self._volume(pod)):
                self._control_plane.advance(pod, ready=False)
                if "nodeName" in pod["spec"]:
                    self._start(pod, volume)

    def kill_all(self):
        for node in self.nodes.values():
            node.kill()

    def launcher(self, pod):
        """The words in front of a command that runs with the pod's variables, Secrets and DNS names."""
        return self._launcher(self._variables(pod))

    def _launcher(self, variables):
        environment = ("env", *(f"{key}={value}" for key, value in variables.items()))
        return "unshare", "--mount", "sh", "-ec", MOUNT_NAMES, "sh", str(self._folder), *environment

    def _variables(self, pod):
        (container,) = pod["spec"]["containers"]
        variables = dict(IMAGE_VARIABLES)
        for each in container["env"]:
            match each.get("valueFrom"):
                case {"fieldRef": {"fieldPath": path}}:
                    part, field = path.split(".")
                    variables[each["name"]] = pod[part][field]
                case {"secretKeyRef": {"name": name, "key": key} as reference}:
                    if key in (secret := self._secret(name)) or not reference.get("optional"):
                        variables[each["name"]] = secret[key].decode()
                case _:
                    variables[each["name"]] = expand(each["value"], variables)
        volumes = {volume["name"]: volume for volume in pod["spec"]["volumes"]}
        directories = {
            mount["mountPath"]: self._directory(volumes[mount["name"]])
            for mount in container["volumeMounts"]
            if "persistentVolumeClaim" not in volumes[mount["name"]]
        }
        for name, value in variables.items():
            for mount_path, directory in directories.items():
                if Path(value).is_relative_to(mount_path):
                    variables[name] = str(directory / Path(value).relative_to(mount_path))
        return variables

    def _secret(self, name):
        return {key: b64decode(value) for key, value in self._control_plane.get(f"{SECRETS}/{name}")["data"].items()}

    def _directory(self, volume):
        """For an emptyDir or a Secret. As under a kubelet, a Secret's files are symbolic links."""
        directory = Path(mkdtemp(prefix=f"{volume['name']}-", dir=self._folder))
        if source := volume.get("secret"):
            (directory / "..data").mkdir()
            for key, contents in self._secret(source["secretName"]).items():
                (directory / "..data" / key).write_bytes(contents)
                (directory / "..data" / key).chmod(source["defaultMode"])
                (directory / key).symlink_to(f"..data/{key}")
        return directory

    def _volume(self, pod):
        """The directory of the pod's claim; None while that is missing or being deleted."""
        (volume,) = (each for each in pod["spec"]["volumes"] if "persistentVolumeClaim" in each)
        claim = self._control_plane.get(f"{CLAIMS}/{volume['persistentVolumeClaim']['claimName']}")
        if claim["kind"] != "PersistentVolumeClaim" or is_terminating(claim):
            return None
        return self._folder / f"volume-{claim['metadata']['uid']}"

    def _start(self, pod, volume):
        name, spec = pod["metadata"]["name"], pod["spec"]
        (container,) = spec["containers"]
        (mount,) = (each for each in container["volumeMounts"] if each["name"] == "data")
        ports = {port["name"]: port["containerPort"] for port in container["ports"]}
        variables = self._variables(pod)
        arguments = [expand(argument, variables) for argument in container["args"]]

        site = self._free_sites.popleft()
        self._placements[name] = site, f"{spec['hostname']}.{spec['subdomain']}.{pod['metadata']['namespace']}.svc"
        self._publish_names()
        volume.mkdir(exist_ok=True)
        mount_claim = ("sh", "-ec", MOUNT_CLAIM, "sh", str(volume), mount["mountPath"])
        node = Node(
            name,
            ports["cluster"],
            ports["client"],
            [str(self._binary_of(image_of(pod))), *ENTRYPOINT_FLAGS, *arguments],
            volume / "data",
            self._folder / f"{name}.log",
            Site(site.host, launcher=(*site.launcher, *self._launcher(variables), *mount_claim)),
            authorities=Path(variables["RAFTD_CLUSTER_CA"]) if "RAFTD_HTTP_CERT" in variables else None,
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
