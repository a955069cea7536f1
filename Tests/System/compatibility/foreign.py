"""Runs another checkout's tests in .venv, without this project's configuration, plugins and sources."""

import json
import os
from pathlib import Path

from testbed.packages import require

PLUGINS = Path(__file__).with_name("plugins")


def pytest_command(project: Path, *plugins: str) -> list[str]:
    """`project` is the folder of the pyproject.toml that configures it."""
    command = [str(require("dev")), "-m", "pytest", f"--config-file={project / 'pyproject.toml'}"]
    return command + [word for plugin in ("origins", *plugins) for word in ("-p", plugin)]


def pytest_environment(**origins: Path) -> dict[str, str]:
    """`origins` has the folder from which each of these packages must be imported."""
    return without_test_settings(dict(os.environ)) | {
        "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1",
        "PYTHONPATH": os.pathsep.join(map(str, [*origins.values(), PLUGINS])),
        "PACKAGE_ORIGINS": json.dumps(origins, default=str),
    }


def without_test_settings(variables: dict[str, str]) -> dict[str, str]:
    return {name: text for name, text in variables.items() if not name.startswith(("PYTEST_", "RAFTD_SEGMENT_SIZE"))}
