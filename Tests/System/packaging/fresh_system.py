"""A new Debian system with a clone of the last commit, and an ordinary user with sudo. Needs root."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

from testbed.programs import REPOSITORY
from testbed.support.commands import output_of

from . import systems
from .machine import NSPAWN

DEBIAN_SWIFT = "ca-certificates,git,libc6-dev,sudo,swiftlang"
"""The packages of a Debian unstable with its own Swift. No stable release has Swift 6.2 or later."""
CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt"
NETWORK_VARIABLES = re.compile(r"(?i)(https?|no)_proxy|PIP_INDEX_URL|UV_DEFAULT_INDEX")
PREPARATION = """
useradd --create-home --shell /bin/bash user
echo 'user ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/user
echo '127.0.0.1 localhost system' >/etc/hosts
chown -R user /sources
git config --system url./sources/.insteadOf https://github.com/
runuser -u user -- git clone /sources/raftd.git /home/user/raftd
rm -r /var/lib/apt/lists/*
"""


class FreshSystem:
    def __init__(self, folder: Path, suite: str, packages: str):
        """`packages` are separated by commas."""
        self.root = folder / "system"
        self.clone = self.root / "home/user/raftd"
        self._options: list[str] = []
        sources = folder / "sources"
        systems.publish(sources / "raftd.git")
        # This machine may reach the dependencies and the package indexes only through its own mirrors and CAs.
        for url, name in re.findall(r'url: "(https://github.com/(.+?))"', (REPOSITORY / "Package.swift").read_text()):
            output_of("git", "clone", "--quiet", "--bare", "--no-local", url, sources / name, seconds=600)
        shutil.copy(CERTIFICATES, sources / "ca.pem")
        systems.bootstrap(self.root, suite, sources, "true", f"--include={packages}")
        systems.run_without_systemd(self.root, PREPARATION)

    def share_toolchain(self) -> None:
        """Provides the Swift of this machine."""
        usr = Path(json.loads(output_of("swiftc", "-print-target-info"))["paths"]["runtimeResourcePath"]).parents[1]
        self._options.append(f"--bind-ro={usr}:/opt/swift/usr")
        # A toolchain in /usr shares its folder with all other programs, so only its own go into the PATH.
        for program in (usr / "bin").iterdir():
            if program.name.startswith(("swift", "clang")):
                (self.root / "usr/local/bin" / program.name).symlink_to(f"/opt/swift/usr/bin/{program.name}")

    def run(self, script: str) -> None:
        """Runs a Bash script in the clone as the user. Each of its commands must succeed."""
        variables = {name: value for name, value in os.environ.items() if NETWORK_VARIABLES.fullmatch(name)}
        variables |= dict.fromkeys(["PIP_CERT", "SSL_CERT_FILE"], "/sources/ca.pem")
        command = [*NSPAWN, f"--directory={self.root}", "--as-pid2", "--user=user", "--resolv-conf=copy-host"]
        command += ["--chdir=/home/user/raftd", *self._options, *(f"-E{a}={b}" for a, b in variables.items())]
        status = subprocess.run([*command, "bash", "-euc", script], stdin=subprocess.DEVNULL).returncode
        assert status == 0, f"the script in {self.root} exited with status {status}"
