"""Current releases of PostgreSQL and Redis, from conda-forge. Those of Debian 12 are several years old."""

from pathlib import Path

from testbed.programs import REPOSITORY
from testbed.support.conda import require_conda


def postgres_programs() -> Path:
    return _installed("postgresql", "initdb", "postgresql>=18").parent


def redis_server() -> Path:
    return _installed("redis", "redis-server", "redis-server>=8")


def _installed(name: str, program: str, package: str) -> Path:
    binary = REPOSITORY / ".build" / name / "bin" / program
    require_conda(name, [binary], [package])
    return binary
