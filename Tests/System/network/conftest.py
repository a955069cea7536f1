"""Clusters whose nodes are in network namespaces."""

import pytest
from testbed import instant_fsync
from testbed.links import Network
from testbed.namespaces import obstacle


@pytest.fixture
def network(cleanup):
    """Three hosts. The test runs in the namespace of their clients."""
    if reason := obstacle():
        pytest.skip(reason)
    return cleanup.enter_context(Network(3))


@pytest.fixture
def linked_cluster(network, programs, tmp_path, cleanup, monkeypatch):
    """Makes a cluster on `network` that is not started. Its fsyncs take no time, so that only the links are slow."""
    monkeypatch.setenv("LD_PRELOAD", instant_fsync.library(tmp_path))

    def make(*flags, **more):
        cluster = network.cluster(programs, tmp_path, list(flags), **more)
        cleanup.callback(lambda: [node.kill() for node in cluster.running])
        return cluster

    return make


@pytest.fixture
def formed_cluster(linked_cluster):
    """Makes a cluster on `network` whose nodes are ready."""

    def make(*flags):
        cluster = linked_cluster(*flags)
        cluster.start(timeout=60)
        return cluster

    return make
