"""Usage: scripts/prove/package [--only debian|portable]

Builds the packages and tries them on new Debian 12 systems without Swift. One installs, upgrades, removes and purges
them, without systemd and with it. Others, three at a time, type the commands of the pages in docs/operations: they
install a cluster within 12 commands and one restart per node, operate it, secure a running cluster, and grow a single
node. Three more take scheduled and continuous backups. mmdebstrap makes the systems from the package sources of this
machine, and systemd-nspawn runs them in a network of their own, so root is needed. Exit status 1 if something is not as
a user expects it.
The portable packages are tried on minimal Debian 12 and 13: the tarball with no further package, and the wheels with
the README's example.
"""

import argparse
import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path

from testbed import manual
from testbed.children import LOW_PRIORITY
from testbed.node import NodeFailure
from testbed.packages import require_debian
from testbed.programs import REPOSITORY
from testbed.running import Arguments, fresh_folder, run

from tools.package import backup_timer, pages
from tools.package.machine import NSPAWN, Machine

BRIDGE = "machines"
SOURCES = [Path("/etc/apt/sources.list.d/debian.sources"), Path("/etc/apt/sources.list")]
PACKAGE = REPOSITORY / "scripts" / "package"
# What the pages install is fetched ahead, since there is no network later. The machines let each other's root in.
PREPARATION = """chroot "$1" sh -ec '
apt-get install --yes --download-only --install-recommends /packages/1/*.deb curl jq openssl >/dev/null
ssh-keygen -q -N "" -t ed25519 -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
echo "* $(cat /etc/ssh/ssh_host_ed25519_key.pub)" >/root/.ssh/known_hosts'"""

# What an operator does, one after the other. The first command that fails ends it.
WITHOUT_SYSTEMD = """
apt-get install --yes /packages/1/*.deb
grep "node-id.*$(uname -n)" /etc/raftd/raftd.json
test -z "$(ldd /usr/bin/raftd /usr/bin/raftctl | grep -E 'swift|Foundation|not found')"
ls /usr/share/{bash-completion/completions/,zsh/vendor-completions/_}raft{d,ctl}
ls /usr/share/fish/vendor_completions.d/raft{d,ctl}.fish
setpriv --reuid raftd --regid raftd --init-groups raftd --config /etc/raftd/raftd.json &
raftctl put greeting hello
test "$(raftctl get greeting)" = hello
kill %1
wait %1
apt-get purge --yes raftd raftctl
"""

WITH_SYSTEMD = """
apt-get install --yes /packages/1/*.deb
raftctl put greeting hello
systemctl is-enabled raftd
systemctl is-enabled raftd-backup.timer
follower() { echo $(systemctl show --value --property UnitFileState,ActiveState raftd-backup-follow | sort); }
test "$(follower)" = 'disabled inactive'

: a node that crashes is started again
systemctl kill --signal KILL raftd
test "$(raftctl get greeting)" = hello

: an upgrade restarts the service, and keeps its data and its configuration
sed -i 's/{/{ "log-level": "debug",/' /etc/raftd/raftd.json
systemctl reload raftd
echo BACKUP_EVERY=2h >>/etc/raftd/backup.env
before=$(systemctl show --property MainPID raftd)
apt-get install --yes /packages/2/*.deb
test "$(systemctl show --property MainPID raftd)" != "$before"
test "$(raftctl get greeting)" = hello
grep debug /etc/raftd/raftd.json
grep -x BACKUP_EVERY=2h /etc/raftd/backup.env
systemctl is-active raftd-backup.timer

: an upgrade restarts continuous backup only if it is running
test "$(follower)" = 'disabled inactive'
install -d -o raftd -g raftd -m 700 /srv/backups
printf 'RAFTCTL_REPO=/srv/backups\\nBACKUP_INTERVAL=1s\\n' >>/etc/raftd/backup.env
systemctl enable --now raftd-backup-follow
timeout 120 sh -c 'until raftctl status | grep "restorable through"; do sleep 0.5; done'
before=$(systemctl show --property InvocationID raftd-backup-follow)
dpkg --install /packages/2/*.deb
test "$(systemctl show --property InvocationID raftd-backup-follow)" != "$before"
test "$(follower)" = 'active enabled'
systemctl stop raftd-backup-follow
dpkg --install /packages/2/*.deb
test "$(follower)" = 'enabled inactive'
systemctl start raftd-backup-follow

: removal keeps both, too, and the data name the node, also on a machine with another name
apt-get remove --yes raftd
test "$(systemctl is-active raftd)" = inactive
test "$(systemctl is-active raftd-backup.timer)" = inactive
test "$(systemctl is-active raftd-backup-follow)" = inactive
cp /etc/raftd/raftd.json /kept
rm /etc/raftd/raftd.json
hostname another
apt-get install --yes /packages/2/*.deb
test "$(raftctl get greeting)" = hello
cp /kept /etc/raftd/raftd.json
systemctl restart raftd
test "$(raftctl get greeting)" = hello
grep debug /etc/raftd/raftd.json

: a purge leaves nothing
apt-get purge --yes raftd raftctl
test -z "$(find / -xdev -path /packages -prune -o -path /proc -prune -o -name '*raftd*' -print)"
"""

SUITES = {"bookworm": "3.11", "trixie": "3.13"}
"""The systems for the portable packages, with their versions of Python."""

FROM_TARBALL = """
test -z "$(command -v swift python3)"
mkdir '/opt/any place' && cd '/opt/any place'
tar --extract --strip-components=1 --file /packages/raftd-*-linux-*.tar.gz
test -z "$(ldd bin/* | grep -F '=>' | grep -vE '/opt/any place/|lib(c|m|stdc[+][+]|gcc_s)[.]so')"
ls licenses/{LICENSE,NOTICE,libssl3*,libuv1*,libnghttp2*} share/zsh/site-functions/_raft{d,ctl}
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

# Before a command: its processes and mounts end with it, however it ends, and after ten minutes at the latest.
CONTAINED = ["unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "timeout", "--kill-after=10", "600"]


def main() -> int:
    parser = Arguments(__doc__)
    parser.add_argument("--only", choices=["debian", "portable"], help="try only this kind of package")
    # The script calls itself so for each part, in a network namespace of its own.
    parser.add_argument("--system", type=Path, help=argparse.SUPPRESS)
    parser.add_argument("--part", choices=PARTS, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.system:
        subprocess.run(["ip", "link", "add", BRIDGE, "up", "type", "bridge"], check=True)
        PARTS[options.part](options.system)
        return 0
    require_debian("iproute2", "mmdebstrap", "procps", "systemd-container")
    folder = fresh_folder("package")
    try:
        if options.only != "debian":
            try_portable_packages(folder)
        if options.only == "portable":
            return 0
        make_system(folder / "system", build(folder / "packages"))
        for part in PARTS:
            command = [sys.argv[0], f"--system={folder / 'system'}", f"--part={part}"]
            if status := subprocess.run(["unshare", "--net", *CONTAINED, *command]).returncode:
                return status
        return 0
    finally:
        shutil.rmtree(folder)


def build(folder: Path) -> Path:
    """Two revisions of the packages, each in a folder of its own."""
    for revision in ("1", "2"):
        subprocess.run(
            [*LOW_PRIORITY, PACKAGE, "--only", "debian", "--output", folder / revision, "--revision", revision],
            check=True,
        )
    return folder


def make_system(system: Path, packages: Path) -> None:
    """A minimal Debian 12 with systemd and SSH, the packages, and what they need in the cache of apt."""
    bootstrap(system, "bookworm", packages, PREPARATION, "--include=systemd-sysv,iproute2,openssh-server")


def bootstrap(system: Path, suite: str, packages: Path, preparation: str, *options: str) -> None:
    """A minimal Debian with a copy of `packages` in its root. `preparation` is a hook of mmdebstrap."""
    own = next(path for path in SOURCES if path.exists() and path.read_text().strip())
    sources = system.with_suffix(own.suffix)
    sources.write_text(re.sub("|".join(SUITES), suite, own.read_text()))
    settings = system.with_suffix(".conf")
    settings.write_bytes(subprocess.check_output(["apt-config", "dump", "Acquire"]))
    command = ["mmdebstrap", "--quiet", "--variant=minbase", *options, f"--aptopt={settings}", "--skip=cleanup/apt"]
    command += [f"--customize-hook=copy-in {packages} /", f"--customize-hook={preparation}"]
    subprocess.run([*CONTAINED, *command, suite, system, sources], check=True)


def try_portable_packages(folder: Path) -> None:
    packages = folder / "portable" / "packages"
    subprocess.run([*LOW_PRIORITY, PACKAGE, "--only", "portable", "--output", packages], check=True)
    example = next(block for block in manual.blocks("README.md", "python") if "local(" in block)
    (packages / "example.py").write_text(example)
    (client,) = packages.glob("raftd-*.whl")
    subprocess.run([sys.executable, "-m", "venv", folder / "env"], check=True)
    download = [str(folder / "env/bin/pip"), "download", "--quiet", "--disable-pip-version-check"]
    download += ["--only-binary=:all:", f"--dest={packages / 'dependencies'}", str(client)]
    for suite, python in SUITES.items():
        subprocess.run([*download, f"--python-version={python}"], check=True)
        system = folder / suite
        bootstrap(system, suite, packages, 'chroot "$1" apt-get install --yes --download-only python3-venv >/dev/null')
        run_without_systemd(system, f"{manual.PRELUDE}\n{manual.checked(FROM_TARBALL)}")
        printed = run_without_systemd(system, f"{manual.PRELUDE}\n{manual.checked(FROM_WHEELS)}")
        print(f"{printed}{suite}: the tarball and the wheels work", flush=True)
        shutil.rmtree(system)


def run_without_systemd(system: Path, script: str) -> str:
    """Returns the output of the Bash script. Raises NodeFailure at the first command that fails."""
    command = [*NSPAWN, "--private-network", f"--directory={system}", "bash", "-euxc", script]
    done = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if done.returncode != 0:
        raise NodeFailure(f"{system.name}, without systemd: the last command failed:\n{done.stderr}")
    return done.stdout


@contextmanager
def three_machines(system: Path) -> Iterator[dict[str, Machine]]:
    """New copies of the system, db1 to db3, with the packages in root's home."""
    with ExitStack() as stack:
        machines: dict[str, Machine] = {}
        for number in (1, 2, 3):
            root = system.with_name(f"db{number}")
            shutil.rmtree(root, ignore_errors=True)
            subprocess.run(["cp", "--archive", system, root], check=True)
            machines[root.name] = stack.enter_context(Machine(root, BRIDGE, f"10.0.0.{number}"))
            machines[root.name].type("cp /packages/1/* . && cp -r /packages/2 new")
        yield machines


def on_three_machines(test: Callable[[pages.Machines], None], system: Path) -> None:
    with three_machines(system) as machines:
        test(machines)


def take_scheduled_backups(machines: pages.Machines) -> None:
    for names, commands in backup_timer.STEPS:
        for name in names.split():
            machines[name].type(commands)
    print("scheduled backups: all as expected", flush=True)


def install_and_purge(system: Path) -> None:
    run_without_systemd(system, WITHOUT_SYSTEMD)
    print("without systemd: all as expected", flush=True)
    with Machine(system, BRIDGE, "10.0.0.9") as machine:
        machine.type(WITH_SYSTEMD)
    print("with systemd: all as expected")


PARTS: dict[str, Callable[[Path], None]] = {
    "install": partial(on_three_machines, pages.install_and_operate),
    "secure": partial(on_three_machines, pages.secure_a_running_cluster),
    "grow": partial(on_three_machines, pages.grow_a_node),
    "backups": partial(on_three_machines, take_scheduled_backups),
    # Last, since it changes the system that the others copy.
    "purge": install_and_purge,
}


if __name__ == "__main__":
    run(main)
