"""Runs the README's commands on a clone of the last commit, as an ordinary user with sudo, in a new Debian 13 that has
only the Swift toolchain and its prerequisites."""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
from testbed import manual
from testbed.ports import free_base
from testbed.programs import REPOSITORY
from testbed.support.commands import output_of

from . import systems
from .machine import NSPAWN

PREREQUISITES = (
    "binutils,binutils-gold,ca-certificates,gcc,git,libc6-dev,libcurl4t64,libedit2,libncurses6,libsqlite3-0,"
    "libstdc++-14-dev,libxml2,sudo,tzdata"
)
CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt"
NETWORK_VARIABLES = re.compile(r"(?i)(https?|no)_proxy|PIP_INDEX_URL|UV_DEFAULT_INDEX")
PREPARATION = """
useradd --create-home --shell /bin/bash user
echo 'user ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/user
echo '127.0.0.1 localhost system' >/etc/hosts
chown -R user /sources
git config --system url./sources/.insteadOf https://github.com/
rm -r /var/lib/apt/lists/*
"""
COMMANDS = """
cd
git clone --quiet /sources/raftd.git
cd raftd
! command -v python3 pkg-config curl || exit 1
coproc {{ exec {cluster} --base-port {port}; }}
pid=$COPROC_PID url=
exec 3<&"${{COPROC[0]}}"
while read -r -u 3 line && echo "$line" && [[ $line != *Ctrl-C* ]]; do [[ $line != */ui ]] || url=${{line##* }}; done
[[ $(curl --fail --silent "$url") == *'<html'* ]]
kill $pid
wait $pid
PATH=$PWD/.build/release:$PATH bash /sources/example
scripts/loadtest --steps 1 --duration 2 --kill-leader
{test}
"""


@pytest.mark.nightly(job="fresh-system")
@pytest.mark.debian(*systems.TOOLS)
@pytest.mark.root
@pytest.mark.own_build
def test_the_commands_of_the_readme_work_on_debian_13(tmp_path):
    cluster, test, example = manual.blocks("README.md")
    port = free_base(sorted({1, 2, 3, 1001, 1002, 1003, *manual.PORTS}))
    sources, system = tmp_path / "sources", tmp_path / "system"
    systems.publish(sources / "raftd.git")
    # This machine may reach the dependencies and the package indexes only through its own mirrors and CAs.
    for url, name in re.findall(r'url: "(https://github.com/(.+?))"', (REPOSITORY / "Package.swift").read_text()):
        output_of("git", "clone", "--quiet", "--bare", "--no-local", url, sources / name, seconds=600)
    shutil.copy(CERTIFICATES, sources / "ca.pem")
    (sources / "example").write_text(f"{manual.PRELUDE}\n{manual.checked(manual.on_ports(port, example))}")
    systems.bootstrap(system, "trixie", sources, "true", f"--include={PREREQUISITES}")
    systems.run_without_systemd(system, PREPARATION)

    resources = Path(json.loads(output_of("swiftc", "-print-target-info"))["paths"]["runtimeResourcePath"])
    variables = {name: value for name, value in os.environ.items() if NETWORK_VARIABLES.fullmatch(name)}
    variables |= dict.fromkeys(["PIP_CERT", "SSL_CERT_FILE"], "/sources/ca.pem")
    command = [*NSPAWN, f"--directory={system}", "--as-pid2", "--user=user", "--resolv-conf=copy-host"]
    command += [f"--bind-ro={resources.parents[1]}:/opt/swift/usr", *(f"-E{a}={b}" for a, b in variables.items())]
    # A toolchain in /usr shares its folder with all other programs, so only its own go into the PATH.
    for program in (resources.parents[1] / "bin").iterdir():
        if program.name.startswith(("swift", "clang")):
            (system / "usr/local/bin" / program.name).symlink_to(f"/opt/swift/usr/bin/{program.name}")
    script = COMMANDS.format(cluster=cluster.strip(), test=test.strip(), port=port)
    assert subprocess.run([*command, "bash", "-euc", script], stdin=subprocess.DEVNULL).returncode == 0
