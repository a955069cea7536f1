"""The clusters that all tests share. Each test makes up names of its own."""

import asyncio
from dataclasses import replace

import pytest
from testbed.cluster import Cluster
from testbed.operator import Operator
from testbed.programs import Programs
from testbed.timings import HANG_SECONDS, STEADY_FLAGS

from .clients import Closed, World

TEST_SECONDS = 600


def pytest_pyfunc_call(pyfuncitem):
    """Each test has its own event loop and a time limit."""
    asyncio.run(asyncio.wait_for(pyfuncitem.obj(pyfuncitem.funcargs["world"]), TEST_SECONDS))
    return True


@pytest.fixture(scope="package")
def world(tmp_path_factory):
    programs = Programs.find()
    folder = tmp_path_factory.mktemp("nodes")
    operator = Operator(programs.raftctl, folder / "cluster.pem")
    operator.run("cert", "new", operator.authorities)
    flags = [f"--cluster-ca={operator.authorities}", "--http-cert=auto", *STEADY_FLAGS]
    with (
        Cluster.on_free_ports(programs, folder / "http", STEADY_FLAGS) as http,
        Cluster.on_free_ports(programs, folder / "sse", STEADY_FLAGS, transport="sse") as sse,
        Cluster.on_free_ports(programs, folder / "closed", flags, authorities=operator.authorities) as closed,
    ):
        for node in http.nodes + sse.nodes + closed.nodes:
            node.start()
        for cluster in (http, sse, closed):
            cluster.wait_ready(timeout=HANG_SECONDS)
        operator = replace(operator, token=closed.nodes[0].operator_token)
        endpoint = f"--endpoints={closed.nodes[0].cluster_address}"
        writer = operator.run("token", "create", "writer", "--write=sessions/*,heaps/*", endpoint)
        reader = operator.run("token", "create", "reader", "--read=sessions/*", endpoint)
        yield World(
            [node.client_port for node in http.nodes],
            [node.client_port for node in sse.nodes],
            str(programs.raftd),
            Closed([node.url for node in closed.nodes], str(operator.authorities), writer, reader),
        )
