"""Values from a node's /metrics, and its memory."""


def metric(node, name):
    """The metric raftd_`name`."""
    return int(node.get("/metrics").text.partition(f"\nraftd_{name} ")[2].split()[0])


def etcd_watches(node):
    """The open watches of etcd's API, including those of waiting Lock and Campaign calls."""
    return metric(node, "etcd_watches")


def peak_memory(node):
    """The largest resident size since the node started, in bytes."""
    with open(f"/proc/{node.process.pid}/status") as status:
        return int(status.read().partition("VmHWM:")[2].split()[0]) << 10
