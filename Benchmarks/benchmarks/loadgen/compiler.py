"""Compiles the C sources of the measurements. Warnings are errors."""

import shutil
import subprocess
from pathlib import Path

FLAGS = ["-std=c17", "-D_GNU_SOURCE", "-O2", "-Wall", "-Wextra", "-Werror"]


def compile_c(output: Path, sources: list[Path], *flags: str) -> None:
    compiler = shutil.which("cc") or shutil.which("clang")
    if compiler is None:
        raise SystemExit(f"{output.name} needs a C compiler: apt-get install gcc")
    if subprocess.run([compiler, *FLAGS, "-o", output, *sources, *flags]).returncode != 0:
        raise SystemExit(f"{output.name} did not compile; if a header is missing, run scripts/setup")
