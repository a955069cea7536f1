"""Earlier states of this repository."""

import subprocess
from pathlib import Path

from .programs import REPOSITORY, Programs

RELEASED = REPOSITORY / "Tests" / "System" / "released"
DIRECTORIES = RELEASED / "directories"


def releases() -> dict[str, str]:
    """The commit of each earlier release by its version, oldest first."""
    return {version: (RELEASED / version / "commit").read_text().strip() for version in versions_with("commit")}


def versions_with(file: str) -> list[str]:
    """The versions that have this file in `RELEASED`, oldest first. The current one has data, but no commit yet."""
    versions = (path.parent.name for path in RELEASED.glob(f"*/{file}"))
    return sorted(versions, key=lambda version: [int(part) for part in version.split(".")])


def released_programs(release: str) -> Programs:
    """The binaries of a release, which are built on first use."""
    folder = Path(subprocess.check_output([REPOSITORY / "scripts/build-release", release], text=True).strip())
    return Programs(folder.resolve() / "raftd", folder.resolve() / "raftctl")


def check_out(revision: str, folder: Path) -> Path:
    """Creates a clone at a release or Git revision in `folder`, which it returns."""
    resolve = ["git", "rev-parse", "--verify", "--quiet", f"{releases().get(revision, revision)}^{{commit}}"]
    commit = subprocess.run(resolve, cwd=REPOSITORY, stdout=subprocess.PIPE, text=True).stdout.strip()
    if not commit:
        raise SystemExit(f"{revision} is not in the Git history; in a shallow clone, run: git fetch --unshallow")
    subprocess.run(["git", "clone", "--quiet", "--shared", "--no-checkout", REPOSITORY, folder], check=True)
    subprocess.run(["git", "checkout", "--quiet", "--detach", commit], cwd=folder, check=True)
    return folder
