"""Builds container images with buildah, in a private store and without a registry. Needs root."""

import json
import os
import re
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from testbed.children import LOW_PRIORITY
from testbed.programs import REPOSITORY

from .systems import bootstrap

BASE = "localhost/swift"
TOOLCHAIN = "/opt/toolchain"
"""Where a build sees this machine's Swift toolchain."""
TOOLCHAIN_PACKAGES = "binutils,gcc,git,libcurl4,libedit2,libncurses6,libsqlite3-0,libstdc++-12-dev,libxml2"
"""A subset of those in the official Swift image."""
PREPARATION = """chroot "$1" sh -ec '
git config --system url./mirrors/.insteadOf https://
rm -r /var/lib/apt/lists/* /var/cache/apt/*'"""


@dataclass(frozen=True)
class Image:
    root: Path
    config: dict[str, Any]
    """As in the OCI image specification."""


class Store:
    def __init__(self, folder: Path):
        self._folder = folder
        settings = folder / "storage.conf"
        # Unlike overlay, vfs works inside a container, and leaves no mounts.
        settings.write_text(f'[storage]\ndriver = "vfs"\ngraphroot = "{folder}/graph"\nrunroot = "{folder}/run"\n')
        self.environment = os.environ | {"CONTAINERS_STORAGE_CONF": str(settings), "BUILDAH_ISOLATION": "chroot"}

    def add_base(self) -> None:
        """Creates BASE, a stand-in for the official Swift image, with mirrors of the package's dependencies."""
        system, mirrors = self._folder / "system", self._folder / "mirrors"
        for path in re.findall(r'url: "https://(.+?)"', (REPOSITORY / "Package.swift").read_text()):
            subprocess.run(["git", "clone", "--quiet", "--bare", f"https://{path}", mirrors / path], check=True)
        bootstrap(system, "bookworm", mirrors, PREPARATION, f"--include={TOOLCHAIN_PACKAGES}")
        container = self._buildah("from", "scratch")
        self._buildah("add", container, system, "/")
        self._buildah("config", f"--env=PATH=/usr/sbin:/usr/bin:{TOOLCHAIN}/bin", container)
        self._buildah("commit", "--rm", container, BASE)

    def build(self, service: dict[str, Any]) -> None:
        """Builds the image of a service in a resolved Compose file."""
        build = service["build"]
        options = [f"--build-arg={name}={value}" for name, value in build["args"].items()]
        options += [f"--tag={service['image']}", f"--file={build['context']}/{build['dockerfile']}"]
        options += ["--pull-never", f"--volume={toolchain()}:{TOOLCHAIN}:ro"]
        subprocess.run(
            [*LOW_PRIORITY, "buildah", "build", *options, build["context"]], env=self.environment, check=True
        )

    def unpack(self, name: str) -> Image:
        container = self._buildah("from", "--pull-never", name)
        config = json.loads(self._buildah("inspect", "--type=image", name))["OCIv1"]["config"]
        return Image(Path(self._buildah("mount", container)), config)

    def _buildah(self, *arguments: str | Path) -> str:
        return subprocess.check_output(["buildah", *arguments], env=self.environment, text=True).strip()


def toolchain() -> Path:
    """The folder with `bin` and `lib` of the Swift in PATH."""
    information = json.loads(subprocess.check_output(["swiftc", "-print-target-info"]))
    return Path(information["paths"]["runtimeResourcePath"]).resolve().parents[1]
