"""Another build of raftd, such as the last release, which is measured in the same run but is never a peer."""

import argparse
import os
import sys
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path

NAME = "baseline"
PACKAGE = "raftd_baseline"
"""The name under which its Python client is imported."""


def add_option(parser: argparse.ArgumentParser) -> None:
    parser.add_argument(
        "--baseline", type=_binary_in, metavar="FOLDER", help="also measures FOLDER/raftd, not as a peer"
    )


def binaries(options: argparse.Namespace) -> dict[str, Path]:
    """By system; empty without --baseline."""
    return {NAME: options.baseline} if options.baseline else {}


def client_in(checkout: str) -> Path:
    source = Path(checkout).resolve() / "clients/python/src/raftd/__init__.py"
    if not source.is_file():
        raise argparse.ArgumentTypeError(f"{source} does not exist; name a checkout of raftd")
    return source


def load_client(source: Path | None) -> None:
    """Imports a result of `client_in` as PACKAGE. The client's own imports are relative."""
    if source is None:
        return
    spec = spec_from_file_location(PACKAGE, source)
    assert spec and spec.loader
    sys.modules[PACKAGE] = module_from_spec(spec)
    spec.loader.exec_module(sys.modules[PACKAGE])


def _binary_in(folder: str) -> Path:
    binary = Path(folder).resolve() / "raftd"
    if not binary.is_file() or not os.access(binary, os.X_OK):
        raise argparse.ArgumentTypeError(f"{binary} is not an executable; name the folder that has raftd")
    return binary
