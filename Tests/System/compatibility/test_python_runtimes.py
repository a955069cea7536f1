"""The Python client's smoke tests, on each supported interpreter with each concurrency runtime."""

import json
import os
import shutil
import socket
from pathlib import Path
from select import select
from uuid import uuid4

import pytest
from testbed.cluster import Cluster
from testbed.history import check_out
from testbed.node import Site
from testbed.ports import LOOPBACK
from testbed.programs import REPOSITORY
from testbed.support.commands import run
from testbed.support.secure import Authority
from testbed.timings import HANG_SECONDS

from .interpreters import INTERPRETERS

PROGRAM = Path(__file__).with_name("runtime") / "program.py"
SECOND_ADDRESS = "127.0.0.2"
PATCH_TIMES = ["before-import", "after-import", "after-client"]
RUNTIMES = ["asyncio", "uvloop", "eager", "uvloop-eager", "threads"]
RUNTIMES += [f"{library}:{moment}" for library in ("gevent", "eventlet") for moment in PATCH_TIMES]
NIGHTLY = pytest.mark.nightly(job="integrations")
IF_MICROMAMBA = pytest.mark.skipif(not shutil.which("micromamba"), reason="micromamba is not installed")


@pytest.fixture(scope="module")
def shared_nodes(programs, tmp_path_factory):
    """The nodes that no test pauses, as settings of the program."""
    folder = tmp_path_factory.mktemp("runtimes")
    authority = Authority(programs.raftctl, folder).file
    tls_flags = [f"--cluster-ca={authority}", "--http-cert=auto"]
    with (
        Cluster.on_free_ports(programs, folder / "tls", tls_flags, count=1, authorities=authority) as tls,
        Cluster.on_free_ports(programs, folder / "second", count=1, sites=[Site(SECOND_ADDRESS)]) as second,
        # A listener whose accept queue is full drops each SYN, like a machine that is off.
        socket.create_server((LOOPBACK, second.nodes[0].client_port), backlog=0) as listener,
        socket.create_connection(listener.getsockname(), HANG_SECONDS),
    ):
        select([listener], [], [], HANG_SECONDS)
        tls.start()
        second.start()
        yield {
            "tls_client": tls.nodes[0].url,
            "authority": str(authority),
            "two_address_client": f"http://localhost:{second.nodes[0].client_port}",
            "addresses": [LOOPBACK, SECOND_ADDRESS],
        }


@pytest.fixture
def run_program(shared_nodes, member):
    def run_program(python, runtime, checkout=REPOSITORY):
        interpreter = INTERPRETERS[python]
        interpreter.install()
        settings = shared_nodes | {
            "runtime": runtime,
            "prefix": f"{uuid4()}/",
            "client": member.url,
            "named_client": f"http://localhost:{member.client_port}",
            "node_pid": member.process.pid,
        }
        # With -S, these are the only packages.
        variables = os.environ | {"PYTHONPATH": f"{checkout / 'clients/python/src'}:{interpreter.packages}"}
        return run(interpreter.executable, "-SP", PROGRAM, json.dumps(settings), env=variables, seconds=900)

    return run_program


def case(size, python, runtime, *marks):
    if reason := INTERPRETERS[python].lacks.get(runtime.partition(":")[0]):
        marks += (pytest.mark.skip(reason),)
    return pytest.param(python, runtime, id=f"{size}-{python}-{runtime}", marks=marks)


@pytest.mark.parametrize(
    ("python", "runtime"),
    [
        *(case("short", "debian", runtime, pytest.mark.extended) for runtime in RUNTIMES),
        *(case("short", "3.12.3", runtime, pytest.mark.extended, IF_MICROMAMBA) for runtime in ("eager", "threads")),
        *(case("full", python, runtime, NIGHTLY) for python in INTERPRETERS for runtime in RUNTIMES),
    ],
)
def test_the_client_works(run_program, python, runtime):
    status, output = run_program(python, runtime)
    assert status == 0, output


@NIGHTLY
def test_a_defect_of_an_earlier_client_is_detected(run_program, tmp_path):
    status, output = run_program("3.12.3", "threads", check_out("0.6", tmp_path / "checkout"))
    assert status == 1 and "CLOCK_BOOTTIME" in output, output
