"""Runs the README's commands in a new Debian that has only a Swift toolchain and its prerequisites."""

import pytest
from testbed import manual
from testbed.ports import free_base

from . import systems
from .fresh_system import DEBIAN_SWIFT, FreshSystem

PREREQUISITES = (
    "binutils,binutils-gold,ca-certificates,gcc,git,libc6-dev,libcurl4t64,libedit2,libncurses6,libsqlite3-0,"
    "libstdc++-14-dev,libxml2,sudo,tzdata"
)
COMMANDS = """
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
OLDEST_SWIFT = """
swift --version 2>&1 | grep -F 'Swift version 6.2.' ||
    { echo 'Debian unstable no longer has Swift 6.2: bootstrap a suite or snapshot that has it' && exit 1; }
"""

pytestmark = [pytest.mark.debian(*systems.TOOLS), pytest.mark.root, pytest.mark.own_build]


def run_readme(system):
    cluster, _, test, example = manual.blocks("README.md")
    port = free_base(sorted({1, 2, 3, 1001, 1002, 1003, *manual.PORTS}))
    (system.root / "sources/example").write_text(f"{manual.PRELUDE}\n{manual.checked(manual.on_ports(port, example))}")
    system.run(COMMANDS.format(cluster=cluster.strip(), test=test.strip(), port=port))


@pytest.mark.nightly(job="packaging")
def test_the_commands_of_the_readme_work_on_debian_13(tmp_path):
    system = FreshSystem(tmp_path, "trixie", PREREQUISITES)
    system.share_toolchain()
    run_readme(system)


@pytest.mark.nightly(job="packaging")
def test_the_commands_of_the_readme_work_with_swift_6_2(tmp_path):
    system = FreshSystem(tmp_path, "sid", DEBIAN_SWIFT)
    system.run(OLDEST_SWIFT)
    run_readme(system)
