"""Values from a node's /metrics."""


def etcd_watches(node):
    """The open watches of etcd's API, including those of waiting Lock and Campaign calls."""
    return int(node.get("/metrics").text.partition("\nraftd_etcd_watches ")[2].split()[0])
