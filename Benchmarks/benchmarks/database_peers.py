"""Current releases of PostgreSQL and Redis, from conda-forge. Those of Debian 12 are several years old."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from raftd import Client
from testbed.cluster import Cluster
from testbed.databases import postgres
from testbed.programs import REPOSITORY, Programs
from testbed.support.conda import require_conda
from testbed.timings import STEADY_FLAGS

from benchmarks.records import version


def postgres_programs() -> Path:
    return _installed("postgresql", "initdb", "postgresql>=18").parent


def pgvector_programs() -> Path:
    return _installed("pgvector", "initdb", "postgresql>=18", "pgvector").parent


def redis_server() -> Path:
    return _installed("redis", "redis-server", "redis-server>=8")


def postgres_title(programs: Path) -> str:
    return f"PostgreSQL {version(str(programs / 'postgres'), '--version')}"


@contextmanager
def raftd_and_postgres(programs: Path) -> Iterator[tuple[Cluster, str]]:
    """Three new nodes, and the address of a new server."""
    with (
        TemporaryDirectory() as folder,
        postgres(programs) as database,
        Cluster.on_free_ports(Programs.find(), Path(folder), STEADY_FLAGS) as cluster,
    ):
        cluster.start()
        yield cluster, database


@contextmanager
def store_at(url: str, index: Any = None) -> Iterator[Any]:
    """LangGraph's store on PostgreSQL or on raftd."""
    from langgraph.store.postgres import PostgresStore
    from raftd.langgraph import RaftdStore

    if url.startswith("postgresql:"):
        with PostgresStore.from_conn_string(url, index=index) as store:
            yield store
    else:
        with Client(url, timeout=50) as client:
            yield RaftdStore(client, index=index)


def _installed(name: str, program: str, *packages: str) -> Path:
    binary = REPOSITORY / ".build" / name / "bin" / program
    require_conda(name, [binary], packages)
    return binary
