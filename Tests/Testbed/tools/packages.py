"""Usage: scripts/prove packages [FOLDER]

Unpacks the Debian packages, the tarball and the server's wheel that scripts/package has written to FOLDER in this
checkout, and runs the smoke tests and the check of imported symbols on the binaries of each. Without FOLDER, it builds
the packages first. Exit status 1 if a test fails or a package is missing.
"""

import os
import subprocess
from pathlib import Path

from testbed.packages import require_debian
from testbed.programs import REPOSITORY
from testbed.running import Arguments, conclude, fresh_folder, run

KINDS = {
    "debian": (["raftd_*.deb", "raftctl_*.deb"], "usr/bin"),
    "tarball": (["raftd-*-linux-*.tar.gz"], "bin"),
    "wheel": (["raftd_server-*.whl"], "raftd_server/bin"),
}
"""The files of each kind of package, and the folder of the binaries in them."""


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("folder", nargs="?", type=Path, metavar="FOLDER", help="the --output of scripts/package")
    packages = parser.parse_args().folder
    require_debian("unzip")
    folder = fresh_folder("packages")
    if packages is None:
        packages = folder / "packages"
        script: list[str | Path] = ["env", "-u", "RAFTD_BIN_DIR", REPOSITORY / "scripts/package", "--output", packages]
        subprocess.run(script, check=True)
    failures = []
    for kind, (patterns, binaries) in KINDS.items():
        for pattern in patterns:
            unpack(only_file(packages, pattern), folder / kind)
        print(f"Testing the binaries of the {kind} package", flush=True)
        if not passes_smoke_tests(folder / kind / binaries):
            failures.append(f"the binaries of the {kind} package failed the smoke tests")
    return conclude(folder, failures)


def only_file(folder: Path, pattern: str) -> Path:
    if len(found := list(folder.glob(pattern))) != 1:
        raise SystemExit(f"{folder} has {len(found)} files {pattern}: run scripts/package with an empty --output")
    return found[0]


def unpack(package: Path, target: Path) -> None:
    """Keeps the files' modes, which Python's zipfile would not."""
    target.mkdir(exist_ok=True)
    commands: dict[str, list[str | Path]] = {
        ".deb": ["dpkg-deb", "--extract", package, target],
        ".gz": ["tar", "--extract", "--strip-components=1", "--file", package, "--directory", target],
        ".whl": ["unzip", "-q", package, "-d", target],
    }
    subprocess.run(commands[package.suffix], check=True)


def passes_smoke_tests(binaries: Path) -> bool:
    variables = os.environ | {"RAFTD_BIN_DIR": str(binaries)}
    return subprocess.run([REPOSITORY / "scripts/test", "smoke"], env=variables).returncode == 0


if __name__ == "__main__":
    run(main)
