"""The Debian packages, and the pages in docs/operations, on machines that boot with systemd."""

import subprocess
import sys

import pytest
from testbed.programs import REPOSITORY

from . import debian
from .systems import CONTAINED, TOOLS, bootstrap, build

pytestmark = [pytest.mark.nightly(job="packaging"), pytest.mark.own_build, pytest.mark.root, pytest.mark.debian(*TOOLS)]

# What the pages install is fetched ahead, since there is no network later. The machines let each other's root in.
PREPARATION = """chroot "$1" sh -ec '
apt-get install --yes --download-only --install-recommends /packages/1/*.deb curl jq openssl >/dev/null
ssh-keygen -q -N "" -t ed25519 -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts'"""


@pytest.fixture(scope="module")
def system(tmp_path_factory):
    """Debian 12 with systemd and SSH, two revisions of the packages, and what they need in the cache of apt."""
    system = tmp_path_factory.mktemp("debian") / "system"
    packages = system.with_name("packages")
    for revision in ("1", "2"):
        build("debian", packages / revision, "--revision", revision)
    bootstrap(system, "bookworm", packages, PREPARATION, "--include=systemd-sysv,iproute2,openssh-server")
    return system


@pytest.mark.parametrize("task", debian.TASKS)
def test_the_commands_of_an_operator_work(task, system, tmp_path):
    command = ["unshare", "--net", *CONTAINED, sys.executable, "-m", debian.__name__, task, system, tmp_path]
    assert subprocess.run(command, cwd=REPOSITORY / "Tests").returncode == 0
