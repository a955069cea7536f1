"""The tarball works with no further package, and the wheels run the README's example."""

import subprocess
import sys

import pytest
from testbed import manual

from .systems import SUITES, TOOLS, bootstrap, build, run_without_systemd

pytestmark = [
    pytest.mark.nightly(job="packaging", short=True),
    pytest.mark.own_build,
    pytest.mark.root,
    pytest.mark.debian(*TOOLS),
]

FROM_TARBALL = """
test -z "$(command -v swift python3)"
mkdir '/opt/any place' && cd '/opt/any place'
tar --extract --strip-components=1 --file /packages/raftd-*-linux-*.tar.gz
test -z "$(ldd bin/* | grep -F '=>' | grep -vE '/opt/any place/|lib(c|m|stdc[+][+]|gcc_s)[.]so')"
ls licenses/{LICENSE,NOTICE,libssl3*,libuv1*,libnghttp2*,libisal2*,libutf8proc*} share/zsh/site-functions/_raft{d,ctl}
ls share/fish/vendor_completions.d/raft{d,ctl}.fish
. share/bash-completion/completions/raftd && . share/bash-completion/completions/raftctl
complete -p raftd raftctl

: the binaries run through symbolic links, and with TLS
ln -s "$PWD"/bin/* /usr/local/bin && cd
raftctl cert new cluster.pem
raftd --session-db-path d --cluster-port 7001 --advertise-addr 127.0.0.1:7001 --cluster-ca cluster.pem --http-port 0 &
raftctl put greeting hello --ca cluster.pem
raftctl get greeting --ca cluster.pem  # hello
kill %1
wait %1
rm -r /usr/local/bin/raft* '/opt/any place'
"""

FROM_WHEELS = """
apt-get install --yes --no-install-recommends python3-venv >/dev/null
cd && SECONDS=0
python3 -m venv env
env/bin/pip install --quiet --no-index --find-links /packages/dependencies /packages/*.whl
env/bin/python /packages/example.py
echo "installation and the README's example took $SECONDS s"
test -z "$(find /tmp -name 'raftd-local-*')"
env/bin/raftd --version  # raftd
env/bin/raftctl --version  # raftctl
ls env/share/bash-completion/completions/raft{d,ctl}
env/bin/pip uninstall --quiet --yes raftd raftd-server
test -z "$(find env -name '*raft*')"
"""


@pytest.fixture(scope="module")
def packages(tmp_path_factory):
    folder = tmp_path_factory.mktemp("portable") / "packages"
    build("portable", folder)
    example = next(block for block in manual.blocks("README.md", "python") if "local(" in block)
    (folder / "example.py").write_text(example)
    return folder


@pytest.mark.parametrize("suite", SUITES)
def test_the_tarball_and_the_wheels_work(suite, packages, tmp_path):
    (client,) = packages.glob("raftd-*.whl")
    download = [sys.executable, "-m", "pip", "download", "--quiet", "--disable-pip-version-check"]
    download += ["--only-binary=:all:", f"--dest={packages / 'dependencies'}", f"--python-version={SUITES[suite]}"]
    subprocess.run([*download, client], check=True)
    system = tmp_path / suite
    bootstrap(system, suite, packages, 'chroot "$1" apt-get install --yes --download-only python3-venv >/dev/null')
    run_without_systemd(system, f"{manual.PRELUDE}\n{manual.checked(FROM_TARBALL)}")
    print(run_without_systemd(system, f"{manual.PRELUDE}\n{manual.checked(FROM_WHEELS)}"))
