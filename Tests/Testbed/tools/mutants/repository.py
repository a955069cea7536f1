"""The repository that the mutants are of."""

import subprocess

from testbed.programs import REPOSITORY

PATCHES = REPOSITORY / "Tests" / "Mutants"
INPUTS = ("Package.swift", "Sources", "Tests", "deploy/prometheus", "docs/operations/capacity.md")
"""What is compiled, and what the catchers' tests read."""


def git(*arguments: str) -> bytes:
    return subprocess.run(["git", "-C", REPOSITORY, *arguments], check=True, stdout=subprocess.PIPE).stdout


def full_name(commit: str) -> str:
    return git("rev-parse", "--verify", f"{commit}^{{commit}}").decode().strip()


def code(commit: str) -> str:
    """Identifies the `INPUTS` of a commit."""
    trees = git("rev-parse", *(f"{commit}:{path}" for path in INPUTS))
    return "-".join(line[:10] for line in trees.decode().split())
