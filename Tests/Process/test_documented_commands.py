"""The commands that the manual tells a reader to type."""

import re

import pytest
from support.commands import output_of
from testbed.ports import free_base
from testbed.programs import REPOSITORY

WALKS = [["README.md", "docs/GUIDE.md"]]
"""Each is a list of pages whose commands are typed into one shell, in order."""
NOT_TYPED = {
    "scripts/test",  # runs this test
    "swift build -c release",  # has been done
    "scripts/cluster",  # stays until Ctrl-C: see test_cluster_script.py
}
PRELUDE = """set -emx; trap 'kill -9 $(jobs -p) || true' EXIT; curl() { command curl --fail "$@"; }"""
"""Job control as in a terminal. The shell shows each command and stops at the first failure or HTTP error."""


def commands(pages):
    """The lines of all `sh` blocks."""
    text = "\n".join((REPOSITORY / page).read_text() for page in pages)
    return "".join(re.findall(r"(?ms)^```sh\n(.*?)^```", text)).splitlines()


def localised(script, folder):
    """On free ports, on loopback and in `folder`."""
    base = free_base([1, 2, 3, 4, 1001, 1002, 1003, 1004])
    script = re.sub(r"[78]00[1-4]", lambda port: str(base + int(port[0]) - 7000), script)
    script = re.sub(r"10\.0\.0\.([1-4])", r"127.0.0.\1", script)
    script = script.replace("scripts/cluster", f"scripts/cluster --base-port {base}")
    return script.replace("/var/lib/raftd", f"{folder}/machines")


@pytest.mark.parametrize("pages", WALKS, ids=" ".join)
def test_every_documented_command_runs(pages, programs, tmp_path):
    assert NOT_TYPED.issubset(commands(page for walk in WALKS for page in walk))
    (tmp_path / ".build").mkdir()
    (tmp_path / ".build/release").symlink_to(programs.raftd.parent)
    (tmp_path / "scripts").symlink_to(REPOSITORY / "scripts")
    script = "\n".join(line for line in commands(pages) if line not in NOT_TYPED)
    assert script
    output_of("bash", "-c", f"{PRELUDE}\n{localised(script, tmp_path)}", cwd=tmp_path, seconds=120)
