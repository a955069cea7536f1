"""A stand-in for a Docker engine that runs the services of a resolved Compose file. Needs root.

A container is a host of a `Network` with its own mount and PID namespaces, and has only the image's files, variables
and user. dnsmasq serves the names of the running containers, and socat publishes their ports."""

import os
import shutil
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any

from testbed import children
from testbed.links import HUB, Network
from testbed.node import Site
from testbed.support.commands import Outcome, run
from testbed.support.waiting import eventually

from .images import Image

TOOLS = ["dnsmasq-base", "socat"]
SETTINGS = {"build", "environment", "healthcheck", "image", "networks", "ports", "pull_policy", "restart", "volumes"}
"""A service with any other setting would not run here as it does under Docker."""
ENTER = """
mount --bind "$2" "$1$3"
mount --rbind /dev "$1/dev"
exec unshare --pid --fork --kill-child --root="$1" --mount-proc --setuid="${4%:*}" --setgid="${4#*:}" "${@:5}"
"""
"""Its arguments are the root, the volume, its mount point, USER:GROUP, and a command."""
STOP_SECONDS = 10
"""Docker kills a container that takes longer."""


@dataclass(frozen=True)
class Container:
    site: Site
    process: children.Child
    pid: int
    """Of its first process, which is a child of `process`."""
    proxy: children.Child


class Engine:
    """Runs within a `with`, inside that of the network."""

    def __init__(self, services: dict[str, Any], image: Image, network: Network, folder: Path, random: Random):
        self.services = services
        self.containers: dict[str, Container] = {}
        self._image, self._network, self._folder, self._random = image, network, folder, random
        self._former_sites: dict[str, Site] = {}
        for service in services.values():
            assert {key for key, value in service.items() if value is not None} <= SETTINGS

    def __enter__(self) -> "Engine":
        for name in ("dev", "proc"):
            (self._image.root / name).mkdir(exist_ok=True)
        (self._image.root / "etc/resolv.conf").write_text(f"nameserver {HUB}\noptions ndots:0\n")
        (self._image.root / "etc/resolv.conf").chmod(0o644)
        hosts, log = self._folder / "hosts", self._folder / "dnsmasq.log"
        hosts.touch()
        options = ["--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/#/", f"--addn-hosts={hosts}"]
        self._dns = children.start(["dnsmasq", "--no-daemon", *options], log)
        eventually("dnsmasq", lambda: str(hosts) in log.read_text())
        return self

    def __exit__(self, *_: object) -> None:
        for container in self.containers.values():
            children.kill(container.process, container.proxy)
        children.kill(self._dns)

    def start(self, *names: str) -> None:
        """In random order. Each gets another address than before, which may have been that of another service."""
        for name in self._random.sample(names, len(names)):
            taken = [self._former_sites.get(name), *(each.site for each in self.containers.values())]
            site = self._random.choice([site for site in self._network.sites if site not in taken])
            self.containers[name] = self._run(name, site)
            self._publish_names()

    def stop(self, *names: str, by: signal.Signals = signal.SIGTERM) -> None:
        for name in names:
            os.kill(self.containers[name].pid, by)
        for name in names:
            container = self.containers[name]
            assert container.process.wait(STOP_SECONDS) == 0 or by == signal.SIGKILL, self.log(name)
            children.kill(container.proxy)
            self._former_sites[name] = self.containers.pop(name).site
            self._publish_names()

    def remove_volumes(self) -> None:
        shutil.rmtree(self._folder / "volumes")

    def exec(self, name: str, *command: str) -> Outcome:
        container = self.containers[name]
        assert container.process.poll() is None, self.log(name)
        user, group = self._image.config["User"].split(":")
        enter = ["nsenter", f"--target={container.pid}", "--net", "--mount", "--pid", "--root", "--wd"]
        return run(*self._variables(name), *enter, f"--setuid={user}", f"--setgid={group}", *command)

    def is_healthy(self, name: str) -> bool:
        kind, *command = self.services[name]["healthcheck"]["test"]
        assert kind == "CMD", "the image has no shell"
        return self.exec(name, *command).status == 0

    def log(self, name: str) -> str:
        return (self._folder / f"{name}.log").read_text()

    def _run(self, name: str, site: Site) -> Container:
        service, config = self.services[name], self._image.config
        (mount,) = service["volumes"]
        volume = self._folder / "volumes" / mount["source"]
        if not volume.exists():
            volume.parent.mkdir(exist_ok=True)
            subprocess.run(["cp", "--archive", f"{self._image.root}{mount['target']}", volume], check=True)
        enter = ["unshare", "--mount", "bash", "-ec", ENTER, "bash", self._image.root, volume, mount["target"]]
        command = [*self._variables(name), *enter, config["User"], *config["Entrypoint"]]
        process = children.start(command, self._folder / f"{name}.log", site.launcher)
        (port,) = service["ports"]
        listen = f"TCP-LISTEN:{port['published']},bind={port['host_ip']},fork,reuseaddr"
        proxy = children.start(["socat", listen, f"TCP:{site.host}:{port['target']}"])

        def first_process() -> str:
            assert process.poll() is None, self.log(name)
            return run("pgrep", "-xP", process.pid, Path(config["Entrypoint"][0]).name).output

        return Container(site, process, int(eventually(f"{name} to start", first_process)), proxy)

    def _variables(self, name: str) -> list[str]:
        own = [f"{key}={value}" for key, value in self.services[name]["environment"].items()]
        return ["env", "--ignore-environment", *self._image.config["Env"], *own]

    def _publish_names(self) -> None:
        lines = [
            f"{container.site.host} {name} {' '.join(self.services[name]['networks']['default']['aliases'])}\n"
            for name, container in self.containers.items()
        ]
        (self._folder / "hosts").write_text("".join(lines))
        self._dns.send_signal(signal.SIGHUP)
