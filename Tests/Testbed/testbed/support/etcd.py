"""etcd's API through the gateway and through Debian's etcdctl."""

from testbed import manual
from testbed.etcd_server import to_json

from .commands import output_of
from .nodes import start


def call(caller, path, **fields):
    """Bytes are sent in Base64."""
    return caller.ask("POST", f"/v3/{path}", to_json(fields), {"Content-Type": "application/json"})


def etcdctl(*nodes):
    """The beginning of a command."""
    words = [
        "etcdctl",
        "--command-timeout=30s",
        "--dial-timeout=30s",
        "--endpoints",
        ",".join(node.url for node in nodes),
    ]
    return words + (["--cacert", nodes[0].authorities.with_name("cluster.crt")] if nodes[0].authorities else [])


def admit_kubernetes(programs, secure, folder):
    """Makes `kubernetes.pem` as docs/etcd/kubernetes.md says, and has the nodes take it."""
    (commands,) = (block for block in manual.blocks("docs/etcd/kubernetes.md") if "cert new clients.pem" in block)
    endpoints = ",".join(node.url for node in secure.cluster.nodes)
    settings = f"RAFTCTL_ENDPOINTS={endpoints} RAFTCTL_CA={secure.authority.file} RAFTCTL_TOKEN={secure.token}"
    output_of("bash", "-ec", f"export {settings} PATH='{programs.raftctl.parent}':$PATH\n{commands}", cwd=folder)
    output_of("openssl", "x509", "-in", secure.authority.file, "-out", secure.authority.file.with_name("cluster.crt"))
    for node in secure.cluster.nodes:
        node.stop()
        node.arguments.append(f"--client-ca={folder}/clients.crt")
        start(node)
        secure.cluster.wait_ready()
