"""A cluster with TLS that requires tokens."""

from dataclasses import replace

from testbed.cluster import Cluster
from testbed.operator import Operator


class Closed:
    """Three nodes, and their administrator."""

    def __init__(self, cluster: Cluster, operator: Operator):
        self._operator = replace(operator, token=cluster.nodes[0].operator_token)
        self._cluster = cluster
        self._endpoint = f"--endpoints={cluster.nodes[0].cluster_address}"
        self.urls = [node.url for node in cluster.nodes]
        self.authority = operator.authorities

    def token(self, *arguments: str) -> str:
        """`raftctl token`, until all nodes know."""
        printed = self._operator.run("token", *arguments, self._endpoint)
        self._cluster.wait_caught_up()
        return printed
