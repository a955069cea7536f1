"""The scratch copy that mutants are built in."""

import io
import os
import subprocess
import tarfile
from pathlib import Path

from testbed.children import LOW_PRIORITY

from tools.mutants.repository import INPUTS, REPOSITORY, git

BUILD_SECONDS = 3600
MANIFEST_TAIL = """
keepOnly([TARGETS])
let fast = [
    "Bytes", "Raft", "StateMachine", "Chunks", "Compaction", "Links", "Members", "Replica", "History", "Simulation",
    "PeerProtocol", "Formation",
]
for target in package.targets where fast.contains(target.name) {
    target.swiftSettings?.append(.unsafeFlags(["-O", "-assert-config", "Debug"]))
}
"""
"""Keeps TARGETS and their dependencies. Optimizes where simulations spend their time: a release build would
recompile all dependents of a mutated target."""


class Workshop:
    """A copy of a commit whose build folder stays. Only what differs is written, so only that is compiled again."""

    def __init__(self, folder: Path):
        self.tree = folder.resolve() / "tree"
        self.build_folder = folder.resolve() / "build"
        self._release_tree = folder.resolve() / "release-tree"
        self._release_folder = folder.resolve() / "release-build"
        self._release_manifest = b""

    @property
    def simulator(self) -> Path:
        return self.build_folder / "debug" / "raftsim"

    @property
    def release_programs(self) -> Path:
        return self._release_folder / "release"

    @property
    def test_command(self) -> list[str]:
        return ["env", "RAFTD_TEST_TIER=extended", "swift", "test", "--skip-build", "--disable-xctest", *self._paths]

    @property
    def _paths(self) -> list[str]:
        return ["--package-path", str(self.tree), "--scratch-path", str(self.build_folder)]

    def restore(self, commit: str, test_targets: set[str]) -> None:
        """Makes the tree that of `commit`, reduced to the simulator and some test targets."""
        names = ", ".join(f'"{name}"' for name in sorted({"raftsim", *test_targets}))
        wanted = {}
        with tarfile.open(fileobj=io.BytesIO(git("archive", commit, *INPUTS))) as archive:
            for member in archive:
                if member.isfile() and (file := archive.extractfile(member)):
                    wanted[member.name] = file.read()
        self._release_manifest = wanted["Package.swift"]
        wanted["Package.swift"] += MANIFEST_TAIL.replace("TARGETS", names).encode()
        write_tree(self.tree, wanted)

    def apply(self, patch: Path) -> str | None:
        """Puts a bug in. Returns why it cannot."""
        # The tree lies within a repository, which git must not take it for.
        environment = os.environ | {"GIT_CEILING_DIRECTORIES": str(self.tree.parent)}
        done = subprocess.run(
            ["git", "apply", "--whitespace=nowarn", str(patch.resolve())],
            cwd=self.tree,
            env=environment,
            stderr=subprocess.PIPE,
            text=True,
        )
        return None if done.returncode == 0 else done.stderr.strip().splitlines()[0]

    def build(self) -> str | None:
        """Builds simulator and tests. Returns why it cannot."""
        return build_error(["swift", "build", "--build-tests", "-debug-info-format", "none", *self._paths], self.tree)

    def build_release(self) -> str | None:
        """Builds raftd and raftctl as they ship, for catchers that measure CPU time. Returns why it cannot."""
        files = [path for path in (self.tree / "Sources").rglob("*") if path.is_file()]
        wanted = {str(path.relative_to(self.tree)): path.read_bytes() for path in files}
        write_tree(self._release_tree, wanted | {"Package.swift": self._release_manifest})
        paths = ["--package-path", str(self._release_tree), "--scratch-path", str(self._release_folder)]
        return build_error([str(REPOSITORY / "scripts" / "build"), *paths], self._release_tree)


def write_tree(tree: Path, wanted: dict[str, bytes]) -> None:
    """Writes only the files that differ, and removes all others but the resolved dependencies."""
    for path in tree.rglob("*"):
        if path.is_file() and path.name != "Package.resolved" and str(path.relative_to(tree)) not in wanted:
            path.unlink()
    for name, contents in wanted.items():
        path = tree / name
        if not path.is_file() or path.read_bytes() != contents:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(contents)


def build_error(command: list[str], tree: Path) -> str | None:
    try:
        done = subprocess.run(
            [*LOW_PRIORITY, *command],
            timeout=BUILD_SECONDS,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
    except subprocess.TimeoutExpired:
        return f"not built in {BUILD_SECONDS} s"
    if done.returncode == 0:
        return None
    errors = [line for line in done.stdout.splitlines() if "error:" in line]
    return (errors or done.stdout.splitlines()[-1:] or ["no reason given"])[0].replace(f"{tree}/", "")


def unappliable(patch: Path) -> str | None:
    """The reason why a patch does not apply to the working tree; `None` when it does."""
    done = subprocess.run(["git", "apply", "--check", str(patch)], cwd=REPOSITORY, stderr=subprocess.PIPE, text=True)
    return None if done.returncode == 0 else done.stderr.strip().splitlines()[0]
