"""The commands that README and guide tell a reader to type. scripts/prove/package types those for real machines."""

import re

from support.commands import output_of
from testbed import manual
from testbed.packages import install
from testbed.ports import free_base
from testbed.programs import REPOSITORY

PORTS = [1, 2, 3, 4, 1001, 1002, 1003, 1004]


def on_ports(base, text):
    return re.sub(r"[78]00[1-4]", lambda port: str(base + int(port[0]) - 7000), text)


def type_in(folder, commands):
    """With job control, as in a terminal."""
    terminal = f"export TMPDIR={folder}; set -m; trap 'kill -9 $(jobs -p) || true' EXIT"
    output_of("bash", "-c", f"{terminal}\n{manual.PRELUDE}\n{manual.checked(commands)}", cwd=folder, seconds=120)


def test_the_readme_writes_and_reads(spawn, tmp_path):
    start, commands, tests = manual.blocks("README.md")
    (program,) = manual.blocks("README.md", "python")
    assert tests == "scripts/test\n"
    client = REPOSITORY / "clients/python"
    python = install("python-client", client / "requirements.txt")
    base = free_base(PORTS)
    spawn(REPOSITORY / start.strip(), "--base-port", base, "--data", tmp_path).wait_for("Ctrl-C stops them.")
    type_in(tmp_path, on_ports(base, commands))
    assert "green" in output_of(python, "-Bc", on_ports(base, program), cwd=client / "src")


def test_every_command_of_the_guide_prints_what_it_says(programs, tmp_path):
    build, _, commands = "".join(manual.blocks("docs/getting-started.md")).partition("\n")
    assert build == "scripts/build"
    (tmp_path / ".build").mkdir()
    (tmp_path / ".build/release").symlink_to(programs.raftd.parent)
    (tmp_path / "scripts").symlink_to(REPOSITORY / "scripts")
    type_in(tmp_path, on_ports(free_base(PORTS), commands))


def test_etcdctl_works(spawn, tmp_path):
    base = free_base(PORTS)
    spawn(REPOSITORY / "scripts/cluster", "--base-port", base, "--data", tmp_path / "new").wait_for(
        "Ctrl-C stops them."
    )
    type_in(tmp_path, on_ports(base, manual.blocks("docs/etcd/compatibility.md")[0]))
