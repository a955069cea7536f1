"""Values from a node's /metrics, and its memory."""


def metric(node, name):
    """The metric raftd_`name`."""
    return int(node.get("/metrics").text.partition(f"\nraftd_{name} ")[2].split()[0])


def etcd_watches(node):
    """The open watches of etcd's API, including those of waiting Lock and Campaign calls."""
    return metric(node, "etcd_watches")


def peak_memory(node):
    """The largest resident size since the node started, in bytes."""
    return _process_bytes(node, "VmHWM")


def anonymous_memory(node):
    """The resident size without the binary and its libraries, in bytes."""
    return _process_bytes(node, "RssAnon")


def _process_bytes(node, field):
    with open(f"/proc/{node.process.pid}/status") as status:
        return int(status.read().partition(f"{field}:")[2].split()[0]) << 10
