"""A pytest plugin that rejects a run whose packages do not come from the folders in PACKAGE_ORIGINS."""

import json
import os
from importlib.util import find_spec
from pathlib import Path

import pytest


def pytest_configure() -> None:
    for name, folder in json.loads(os.environ["PACKAGE_ORIGINS"]).items():
        origin = spec.origin if (spec := find_spec(name)) else None
        if not origin or Path(origin).parent.resolve() != Path(folder, name).resolve():
            raise pytest.UsageError(f"{name} is imported from {origin} instead of {folder}")
