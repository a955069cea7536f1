"""Kubernetes' control plane on loopback."""

import fcntl
import os
import shutil

import pytest
from testbed.client import Access
from testbed.ports import free_ports
from testbed.programs import REPOSITORY

from .callers import Caller
from .commands import output_of, run
from .waiting import eventually

BINARIES = ("kube-apiserver", "kube-controller-manager", "kubectl")
VERSION = "1.34.3"


def require_binaries():
    """Unless all are in PATH, installs them once into .build and adds them to PATH."""
    if all(map(shutil.which, BINARIES)):
        return
    home = REPOSITORY / ".build" / f"kubernetes-{VERSION}"
    home.parent.mkdir(exist_ok=True)
    with open(f"{home}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (home / "installed").exists():
            if not shutil.which("micromamba"):
                pytest.fail(f"install {', '.join(BINARIES)} {VERSION}, or micromamba to fetch them", pytrace=False)
            shutil.rmtree(home, ignore_errors=True)
            packages = [f"kubernetes-{part}={VERSION}" for part in ("server", "client")]
            create = ["micromamba", "create", "--yes", "--override-channels", "--channel=conda-forge"]
            output_of(*create, "--prefix", home, *packages, seconds=1800)
            (home / "installed").touch()
    os.environ["PATH"] = f"{home}/bin:{os.environ['PATH']}"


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
