"""Kubernetes' control plane on loopback."""

from testbed.client import Access
from testbed.ports import free_ports
from testbed.support.callers import Caller
from testbed.support.commands import output_of, run
from testbed.support.conda import require_conda
from testbed.support.waiting import eventually

BINARIES = ("kube-apiserver", "kube-controller-manager", "kubectl")
VERSION = "1.34.3"


def require_binaries():
    require_conda(f"kubernetes-{VERSION}", BINARIES, [f"kubernetes-{part}={VERSION}" for part in ("server", "client")])


def start_component(spawn, folder, name, flags):
    """Runs in the folder and logs there. `flags` are separated by white space."""
    with open(folder / f"{name}.log", "w") as log:
        spawn(name, *flags.split(), cwd=folder, stderr=log)


def start_apiserver(spawn, folder, flags):
    """`flags` must name its etcd. Returns an administrator's `Caller` once it is ready."""
    require_binaries()
    (port,) = free_ports(1)
    output_of("openssl", "genrsa", "-out", folder / "accounts.key")
    (folder / "tokens").write_text("secret,test,1,system:masters\n")
    usual = f"""--bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none
        --secure-port={port} --cert-dir=. --token-auth-file=tokens --service-account-issuer=test
        --service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key"""
    start_component(spawn, folder, "kube-apiserver", f"{flags} {usual}")
    caller = Caller(port, Access(folder / "apiserver.crt", "secret"))
    eventually("the apiserver to be ready", lambda: " 200 " in run(*caller.curl("/readyz")).output, seconds=300)
    return caller
