"""Builds the packages, and minimal Debian systems from the package sources of this machine. Needs root."""

import re
import subprocess
from pathlib import Path

from testbed.children import LOW_PRIORITY
from testbed.programs import REPOSITORY

from .machine import NSPAWN

TOOLS = ["iproute2", "mmdebstrap", "procps", "systemd-container"]
SOURCES = [Path("/etc/apt/sources.list.d/debian.sources"), Path("/etc/apt/sources.list")]
SUITES = {"bookworm": "3.11", "trixie": "3.13"}
"""The systems for the portable packages, with their versions of Python."""
# Before a command: its processes and mounts end with it, however it ends, and after ten minutes at the latest.
CONTAINED = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "timeout", "--kill-after=10", "600"]


def build(kind: str, output: Path, *options: str) -> None:
    """Builds the binaries that ship, even if RAFTD_BIN_DIR names others."""
    script = ["env", "-u", "RAFTD_BIN_DIR", str(REPOSITORY / "scripts/package")]
    subprocess.run([*LOW_PRIORITY, *script, "--only", kind, "--output", output, *options], check=True)


def publish(repository: Path) -> str:
    """Returns the URL of a new repository whose branch `main` is HEAD, which may be detached or shallow."""
    subprocess.run(["git", "init", "--quiet", "--bare", "--initial-branch=main", repository], check=True)
    subprocess.run(["git", "fetch", "--quiet", "--update-shallow", REPOSITORY, "HEAD:main"], cwd=repository, check=True)
    return repository.as_uri()


def bootstrap(system: Path, suite: str, packages: Path, preparation: str, *options: str) -> None:
    """A minimal Debian with a copy of `packages` in its root. `preparation` is a hook of mmdebstrap."""
    hooks = [f"--customize-hook=copy-in {packages} /", f"--customize-hook={preparation}"]
    _mmdebstrap(system, suite, "--variant=minbase", *options, "--skip=cleanup/apt", *hooks)


def extract(folder: Path, suite: str, architecture: str, packages: str) -> None:
    """Unpacks packages, separated by commas, with their dependencies. Runs no code of that architecture."""
    options = [f"--architectures={architecture}", f"--include={packages}", "--skip=check/qemu"]
    _mmdebstrap(folder, suite, "--variant=extract", *options)


def _mmdebstrap(system: Path, suite: str, *options: str) -> None:
    own = next(path for path in SOURCES if path.exists() and path.read_text().strip())
    text = re.sub("|".join(SUITES), suite, own.read_text())
    sources = system.with_suffix(own.suffix)
    sources.write_text(_without_updates(text) if suite == "sid" else text)
    settings = system.with_suffix(".conf")
    settings.write_bytes(subprocess.check_output(["apt-config", "dump", "Acquire"]))
    command = ["mmdebstrap", "--quiet", *options, f"--aptopt={settings}"]
    subprocess.run([*CONTAINED, *command, suite, system, sources], check=True)


def _without_updates(sources: str) -> str:
    """Debian unstable has no suites for updates, security or backports. Takes either format of apt's sources."""
    separator = "\n\n" if "Suites:" in sources else "\n"
    entries = [re.sub(r" sid-\S+", "", entry) for entry in sources.split(separator)]
    return separator.join(entry for entry in entries if re.search(r"(?m) sid( |$)", entry)) + "\n"


def run_without_systemd(system: Path, script: str) -> str:
    """Returns the output of the Bash script. Each of its commands must succeed."""
    command = [*NSPAWN, "--private-network", f"--directory={system}", "bash", "-euxc", script]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    assert done.returncode == 0, f"the last command failed:\n{done.stderr}"
    return done.stdout
