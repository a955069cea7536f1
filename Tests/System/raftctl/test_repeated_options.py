"""An option that takes one value and gets several is rejected."""

import json
import re
import subprocess

import pytest
from testbed.support.commands import output_of, run


def rejected(output):
    return re.findall(r"(-[-a-z ]+) is given \d+ times", output)


@pytest.mark.parametrize(
    ("line", "names"),
    [
        ("list --limit 1 --limit=2 --timeout 50 --timeout 60", ["--limit", "--timeout"]),
        ("--timeout 50 key list --timeout 60", ["--timeout"]),
        ("token list -otable --output json", ["--output or -o"]),
        ("list --start-after \u00e9 --start-after e\u0301", ["--start-after"]),
        ("list -ojson -o json -o=json --output=json", []),
        ("list --keys-only a --keys-only", []),
        ("list --limit 1 --limit 2 --help", []),
        ("search x --prefix a --prefix b", ["--prefix"]),
        ("lock a --ttl 60 -- true --ttl 1 --ttl 2", []),
    ],
)
def test_raftctl_rejects_them(programs, node, line, names):
    endpoints = ["--endpoints", node.url, "--endpoints", f"{node.url}/"]
    done = subprocess.run([programs.raftctl, *endpoints, *line.split()], capture_output=True, text=True, timeout=90)
    assert (done.returncode, rejected(done.stderr), rejected(done.stdout)) == (64 if names else 0, names, []), (
        done.stderr
    )


def test_a_node_rejects_a_second_configuration_file(programs, tmp_path):
    status, output = run(programs.raftd, "--data-dir", tmp_path / "data", "--config=first.json", "--config=last.json")
    assert (status, rejected(output)) == (64, ["--config"]) and not (tmp_path / "data").exists()


def test_the_check_reports_exactly_the_flags_that_lose_a_value(programs, tmp_path, random):
    values = {
        "--node-id": ["a", "b"],
        "--log-level": ["info", "debug"],
        "--max-value-size": ["1KiB", "2KiB"],
        "--allowed-hosts": ["a", "b"],
    }
    for _ in range(5):
        given = [(name, random.choice(values[name])) for name in random.choices(list(values), k=7)]
        words = [word for pair in given for word in random.choice([pair, ["=".join(pair)]])]
        status, output = run(programs.raftd, "--check-config", "--data-dir", tmp_path, *words)
        lost = {name for name, value in given if value != dict(given)[name]} - {"--allowed-hosts"}
        assert (status, sorted(rejected(output))) == (64 if lost else 0, sorted(lost)), words


@pytest.mark.parametrize("command", [["--check-config"], ["recover", "--force-single"]])
def test_an_alias_is_the_same_flag(programs, tmp_path, command):
    words = ["--session-db-path", tmp_path / "first", "--data-dir", tmp_path / "last"]
    output = run(programs.raftd, *command, *words).output
    assert rejected(output) == ["--data-dir or --session-db-path"]


def test_repo_is_an_alias_of_from(programs, tmp_path):
    output = run(programs.raftctl, "export", "--from=first", "--repo=last", "out", cwd=tmp_path).output
    assert rejected(output) == ["--from or --repo"], output


def options(command):
    for argument in command.get("arguments", []):
        if argument["kind"] == "option":
            yield " ".join(sorted(name["name"] for name in argument["names"])), argument["isRepeating"]
    for subcommand in command.get("subcommands", []):
        yield from options(subcommand)


def test_every_alias_and_list_is_known(programs):
    found = set()
    for words in [programs.raftd], [programs.raftd, "recover"], [programs.raftctl]:
        found.update(options(json.loads(output_of(*words, "--experimental-dump-help"))["command"]))
    aliases = {names for names, _ in found if " " in names}
    assert aliases == {"data-dir session-db-path", "from repo", "o output"}, "update RepeatedOptions.aliases"
    lists = " ".join(sorted(names for names, is_list in found if is_list))
    assert lists == (
        "advertise-client-urls allowed-hosts allowed-origins endpoints names peers prefix read session tag write"
    ), "update the callers of RepeatedOptions.errors"
