"""The README's scripts on machines that lack a prerequisite: each reaches the build, or its last line names the cause.

The scripts run in a copy of the repository, with stand-ins for the compiler and the package managers."""

import json
import os
import re
import shutil
import socket
import sys
from pathlib import Path

import pytest
from testbed.ports import free_base, free_ports
from testbed.programs import REPOSITORY
from testbed.small_disk import SmallDisk
from testbed.support.commands import output_of, run

TOOLS = """
    bash cat curl dirname env find flock git grep head id mkdir mv nproc paste pkg-config readelf readlink realpath rm
    sed setpriv sha256sum sort stat true uname uniq xargs
"""
BUILT = "error: the build has started"
LIBRARIES = {"libuv": "1.48.0", "openssl": "3.0.13", "libnghttp2": "1.59.0", "libisal": "2.31", "libutf8proc": "3"}
"""Those of Ubuntu 24.04."""


def swift(version="6.3.1", build=f"echo '{BUILT}' \"$@\"; echo more; exit 1", systems="native swiftbuild"):
    """Like swiftly's proxy, it obeys .swift-version."""
    return f"""[[ ! -f .swift-version ]] || exit 1
        case $* in
            --version) echo 'Swift version {version} (swift-{version}-RELEASE)' ;;
            *--help) echo --build-system {systems} ;;
            *) {build} ;;
        esac"""


class Machine:
    def __init__(self, folder):
        self.folder, self.clone = folder, folder / "clone"
        for name in ("scripts", "Tests/Testbed"):
            shutil.copytree(REPOSITORY / name, self.clone / name, ignore=shutil.ignore_patterns("__pycache__"))
        for file in filter(Path.is_file, REPOSITORY.iterdir()):
            shutil.copy(file, self.clone)
        for name in ("bin", "nghttp2", "clone/.venv/bin"):
            (folder / name).mkdir(parents=True)
        for name in TOOLS.split():
            (folder / "bin" / name).symlink_to(shutil.which(name))
        python = f'exec {sys.executable} "$@"'
        self.change(LIBRARIES | {"swift": swift(), "python3": python, "id": "echo 0"})
        paths = {"runtimeResourcePath": "/usr/lib/swift", "runtimeLibraryPaths": []}
        self.change({"swiftc": f"echo '{json.dumps({'paths': paths}, indent=2)}'"})
        self.change({"header": "nghttp2_option_set_max_continuations nghttp2_option_set_stream_reset_rate_limit"})
        self.change({"../clone/.venv/bin/python": f"PYTHONPATH={self.clone}/Tests/Testbed {python}"})
        (self.clone / ".venv/installed").write_text(output_of("sha256sum", self.clone / "pyproject.toml"))

    def change(self, changes):
        """Sets the versions of libraries, nghttp2's header, and the scripts of commands. None removes one."""
        for name, value in changes.items():
            path, text = self.folder / "bin" / name, f"#!/bin/bash\n{value}\n"
            if name in LIBRARIES:
                path = self.folder / f"{name}.pc"
                text = f"includedir={self.folder}\nName: {name}\nDescription:\nVersion: {value}\n"
            elif name == "header":
                path = self.folder / "nghttp2/nghttp2.h"
            path.unlink(missing_ok=True)
            if value is not None:
                path.write_text(text)
                path.chmod(0o755)

    def last_line(self, script, *arguments, **variables):
        variables = {"PATH": f"{self.folder}/bin", "PKG_CONFIG_LIBDIR": self.folder, "HOME": self.folder} | variables
        status, output = run(self.clone / "scripts" / script, *arguments, cwd=self.clone, env=variables, seconds=300)
        print(output)
        assert status != 0 and "Traceback" not in output
        return output.splitlines()[-1]


@pytest.fixture
def machine(tmp_path):
    return Machine(tmp_path)


INSTALLS = r"printf 'Name: uv\nDescription:\nVersion: 1.50\n' >$HOME/libuv.pc"
OLD_PYTHON = "[[ $1 == --version ]] && echo Python 3.10.12"
USER = {"libuv": None, "apt-get": INSTALLS, "id": "echo 1000"}
CASES = {
    "no dpkg": ({}, BUILT),
    "macOS": ({"uname": "echo Darwin", "flock": None, "sha256sum": None}, "needs Linux.*docker compose up"),
    "no swift": ({"swift": None}, "no swift in PATH"),
    "broken swift": ({"swift": "echo libncurses.so.6 >&2; echo not found; exit 127"}, "libncurses"),
    "silent swift": ({"swift": "exit 1"}, "'swift --version' failed with status 1"),
    "another swift": ({"swift": "echo python-swiftclient 4.2"}, "not the Swift compiler"),
    "old swift": ({"swift": swift("6.0.3")}, "6.0 is too old; install Swift 6.2"),
    "new swift": ({"swift": swift("7.0")}, BUILT),
    "no python": ({"python3": None, "pacman": ""}, "pacman -S --needed python$"),
    "old python": ({"python3": OLD_PYTHON}, "Python 3.11 or later.*3.10.12"),
    "broken python": ({"python3": "echo pyenv: no such version >&2; exit 1"}, "pyenv: no such version"),
    "second python": ({"python3": OLD_PYTHON, "python3.12": f'exec {sys.executable} "$@"'}, BUILT),
    "no util-linux": ({"flock": None, "dnf": ""}, "dnf install util-linux$"),
    "no git": ({"git": None}, "equivalents of Debian's git$"),
    "dnf": (
        dict.fromkeys(LIBRARIES) | {"dnf": ""},
        "dnf install isa-l-devel libnghttp2-devel openssl-devel utf8proc-devel libuv-devel$",
    ),
    "old libuv": ({"libuv": "1.40.0"}, "libuv 1.40.0 is too old: raftd needs 1.43"),
    "old openssl": ({"openssl": "1.1.1f"}, "openssl 1.1.1f is too old: raftd needs 3.0"),
    "old nghttp2": ({"libnghttp2": "1.43.0"}, "nghttp2 1.43.0 is too old: raftd needs 1.61"),
    "unpatched nghttp2": ({"header": ""}, "security updates.*max_continuations"),
    "sudo": (USER | {"sudo": 'exec "$@"'}, BUILT),
    "no sudo": (USER, "sudo.*as root, run: apt-get install libuv1-dev$"),
    "denied sudo": (USER | {"sudo": "exit 1"}, "sudo.*as root, run: apt-get install libuv1-dev$"),
    "no apt index": ({"libuv": None, "apt-get": "exit 100"}, "package index could not be updated"),
    "one bad source": ({"libuv": None, "apt-get": f"[[ $* != *update ]] && {INSTALLS}"}, BUILT),
    "apt fails": ({"libuv": None, "apt-get": "[[ $* == *update ]] || ! echo E: no free space"}, "no free space$"),
    "hidden library": ({"libuv": None, "apt-get": ""}, "still not usable: libuv1-dev"),
    "no GitHub": ({"swift": swift(build="echo error: Failed to clone repository; exit 1")}, "download the dep"),
    "full disk": ({"swift": swift(build="echo No space left on device; echo more; exit 1")}, "disk is full"),
    "no memory": ({"swift": swift(build="kill -9 $$")}, "lack of memory"),
    "silent build": ({"swift": swift(build="exit 3")}, "swift build exited with status 3"),
}
SCRIPTS = ["cluster", *(pytest.param(name, marks=pytest.mark.extended) for name in ("test", "loadtest"))]


@pytest.mark.parametrize("script", SCRIPTS)
@pytest.mark.parametrize("case", CASES)
def test_the_last_line_names_the_cause(machine, script, case):
    changes, expected = CASES[case]
    machine.change(changes)
    assert re.search(expected, machine.last_line(script))


@pytest.mark.parametrize(
    ("version", "systems", "is_native", "is_tuned"),
    [("6.2", "native", 1, 0), ("6.3.3", "native", 1, 1), ("6.4", "native", 1, 0), ("6.30", "swiftbuild", 0, 0)],
)
def test_only_the_tested_toolchain_gets_tuning_flags(machine, version, systems, is_native, is_tuned):
    machine.change({"swift": swift(version, systems=systems), "python3": None})
    command = machine.last_line("build")
    assert BUILT in command
    assert ("--build-system native" in command, "-Xswiftc" in command) == (is_native, is_tuned)


@pytest.mark.parametrize(("mebibytes", "jobs"), [(500, 1), (2500, 2), (64_000, 16)])
@pytest.mark.parametrize("limit", ["machine", "container"])
def test_memory_limits_the_jobs(machine, limit, mebibytes, jobs):
    free, allowed = (mebibytes << 10, "max") if limit == "machine" else (1 << 30, mebibytes << 20)
    machine.change({"nproc": "echo 16", "sed": f"echo {free}", "cat": f"echo {allowed}"})
    assert f"--jobs {jobs} " in machine.last_line("build")


def test_a_build_keeps_its_number_of_jobs(machine, random):
    """SwiftPM compiles everything again if the number changes."""

    def jobs(gibibytes):
        machine.change({"nproc": "echo 16", "sed": f"echo {int(gibibytes * 2**20)}", "cat": "echo max"})
        return int(re.search(r"--jobs (\d+)", machine.last_line("build"))[1])

    def edit():
        os.utime(machine.clone / ".build/compiler-jobs", (0, 0))

    assert [jobs(8.2), *(jobs(random.uniform(0.5, 40)) for _ in range(5))] == 6 * [8]
    for gibibytes, expected in [(7.8, 8), (20, 8), (2.5, 2), (4.5, 2), (9, 8)]:
        edit()
        assert jobs(gibibytes) == expected
    machine.change({"swift": swift(build="kill -9 $$")})
    assert "lack of memory" in machine.last_line("build")
    machine.change({"swift": swift()})
    assert jobs(7.8) == 4


@pytest.mark.parametrize("variable", ["OMP_NUM_THREADS", "OMP_THREAD_LIMIT"])
def test_the_limits_of_openmp_do_not_apply(machine, variable):
    machine.change({"sed": f"echo {1 << 32}", "cat": "echo max"})
    assert f"--jobs {len(os.sched_getaffinity(0))} " in machine.last_line("build", **{variable: "1"})


def test_only_the_tests_need_venv(machine):
    machine.change({"python3": f'[[ $* != *ensurepip* ]] && exec {sys.executable} "$@"'})
    assert "python3-venv" in machine.last_line("test")
    assert BUILT in machine.last_line("cluster")


@pytest.mark.extended
def test_an_unreachable_package_index(machine):
    shutil.rmtree(machine.clone / ".venv")
    index = f"http://127.0.0.1:{free_ports(1)[0]}/simple"
    line = machine.last_line("test", PIP_INDEX_URL=index, PIP_RETRIES="0", PIP_CONFIG_FILE=os.devnull)
    assert "package index" in line


def test_an_occupied_port(machine, programs, random):
    offsets = [1, 2, 3, 1001, 1002, 1003]
    base = free_base(offsets)
    with socket.create_server(("127.0.0.1", port := base + random.choice(offsets))):
        line = machine.last_line("cluster", "--base-port", base, RAFTD_BIN_DIR=programs.raftd.parent)
    assert f"port {port}" in line and "--base-port" in line


@pytest.mark.root
@pytest.mark.parametrize("folder", [".venv", ".build"])
def test_a_full_disk_during_the_installation(machine, folder):
    (machine.clone / "Sources").symlink_to(REPOSITORY / "Sources")
    variables = {name: text for name, text in os.environ.items() if name != "RAFTD_BIN_DIR"}
    with SmallDisk(machine.clone / folder, 1):
        assert "disk is full" in machine.last_line("test" if folder == ".venv" else "cluster", **variables)


@pytest.mark.root
@pytest.mark.default_segments
@pytest.mark.parametrize("script", ["cluster", "loadtest"])
def test_no_space_for_the_data(machine, programs, tmp_path, script):
    arguments = ["--demo", "--base-port", free_base([1, 2, 3, 1001, 1002, 1003])] if script == "cluster" else []
    with SmallDisk(tmp_path / "disk", 1) as disk:
        line = machine.last_line(script, *arguments, RAFTD_BIN_DIR=programs.raftd.parent, TMPDIR=disk.path)
    assert "disk is full" in line
