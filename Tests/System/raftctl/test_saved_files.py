"""Configuration, token, PEM and transaction files as editors and Windows save them, and `raftd --check-config`."""

import json
import os

import pytest
from testbed.ports import free_ports
from testbed.support.callers import api
from testbed.support.commands import output_of, run
from testbed.support.tokens import operator_token, require_tokens

SAVED = {
    "byte order mark": lambda text: text.encode("utf-8-sig"),
    "CRLF": lambda text: text.replace("\n", "\r\n").encode(),
    "UTF-16 with CRLF": lambda text: text.replace("\n", "\r\n").encode("utf-16"),
}


@pytest.fixture
def check(programs, tmp_path):
    def run_check(*flags, **variables):
        environment = os.environ | {"HOME": str(tmp_path)} | variables
        return run(programs.raftd, "--check-config", *flags, cwd=tmp_path, env=environment)

    return run_check


@pytest.mark.parametrize("save", SAVED.values(), ids=SAVED)
def test_configuration_and_pem_files(programs, check, tmp_path, save):
    pem = tmp_path / "cluster.pem"
    output_of(programs.raftctl, "cert", "new", pem)
    pem.write_bytes(save(pem.read_text()))
    settings = {"http-port": 1, "cluster-ca": "~/cluster.pem", "http-cert": "auto", "session-db-path": "~/dä"}
    (tmp_path / "raftd.json").write_bytes(save(json.dumps(settings, indent=2, ensure_ascii=False)))
    assert check("--config", "raftd.json") == (
        0,
        f"The configuration is valid. node1 would start empty in {tmp_path}/dä/sessions.\n",
    )
    assert not (tmp_path / "dä").exists()
    output_of(programs.raftctl, "cert", "show", pem)


def test_token_and_transaction_files(programs, member, tmp_path):
    admin = require_tokens(member)
    variables = {"RAFTCTL_TOKEN_FILE": "~/token\r", "RAFTCTL_ENDPOINTS": f'"{member.cluster_address}"\r'}
    (tmp_path / "token").touch(0o600)
    for name, save in SAVED.items():
        text = json.dumps({"then": [{"put": {"key": "k", "value": f"{name} ä"}}]}, indent=2, ensure_ascii=False)
        (tmp_path / "txn").write_bytes(save(text))
        (tmp_path / "token").write_text(operator_token(member) + "\r\n", "utf-8-sig")
        output_of(programs.raftctl, "txn", tmp_path / "txn", env=os.environ | variables | {"HOME": str(tmp_path)})
        assert admin.get("k").text == f"{name} ä"
    assert admin.ask("POST", "/v1/txn", text.encode("utf-8-sig"), {"Content-Type": "application/json"}).status == 200


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le", "latin-1"])
def test_pipes_tokens_exports_and_bodies_must_be_utf8(programs, node, tmp_path, encoding):
    body = '{"then": [{"put": {"key": "k", "value": "ä"}}]}'.encode(encoding)
    (tmp_path / "input").touch(0o600)
    (tmp_path / "input").write_bytes(body)
    for line in "txn <input", "txn <(cat input)", "status --token-file input", "import input":
        status, output = run("bash", "-c", f'"$0" --endpoints {node.url} {line}', programs.raftctl, cwd=tmp_path)
        assert status == 1 and "save it as UTF-8" in output, line
    response = api(node).ask("POST", "/v1/txn", body, {"Content-Type": "application/json"})
    assert response.status == 400 and "save it as UTF-8" in response.text
    assert api(node).get("k").status == 404


def test_configuration_and_pem_may_come_from_pipes(programs, tmp_path):
    output_of(programs.raftctl, "cert", "new", tmp_path / "ca")
    (tmp_path / "config").write_text('{"http-port": 1, "data-dir": "data"}', "utf-8-sig")
    script = '"$0" --check-config --config <(cat config) && "$1" cert show <(cat ca)'
    output_of("bash", "-c", script, programs.raftd, programs.raftctl, cwd=tmp_path)
    status, output = run("bash", "-c", '"$0" cert show <(cat ca; sed "s/^/ /" ca)', programs.raftctl, cwd=tmp_path)
    assert status == 1 and "is indented" in output


def test_the_check_rejects_what_a_start_would(check, tmp_path):
    (tmp_path / "der").write_bytes(b"\x30\x82\x01\x00")
    (tmp_path / "raftd.json").write_text('{"http-prot": 1}')
    assert check("--config", "raftd.json").status == 78
    status, output = check("--http-port", 1, "--cluster-ca", "der")
    assert status == 1 and "DER" in output
    ports = ["--http-port=7001", "--cluster-port=7001", "--cluster-host=127.0.0.1"]
    for host in "127.0.0.1", "0.0.0.0":
        status, output = check(*ports, f"--http-host={host}", "--insecure")
        assert status == 64 and "both 7001" in output
    assert check(*ports, "--http-host=127.0.0.2").status == 0


def test_the_check_runs_beside_the_node(check, node):
    status, output = check(*node.arguments[1:])
    assert status == 0 and f"has its data in {node.directory}" in output
    assert api(node).put("key", "value").status == 201


def test_a_misspelled_variable_creates_no_store(programs, check, tmp_path):
    flags = ["--http-port", *free_ports(1), "--session-db-path", tmp_path / "data"]
    status, output = run(programs.raftd, *flags, env=os.environ | {"RAFTD_HTTP_CRET": "auto"})
    assert status == 64 and "did you mean RAFTD_HTTP_CERT?" in output
    assert not (tmp_path / "data").exists()
    assert check(*flags, RAFTD_LOG_LEVL="info").status == 64


def test_a_node_with_data_rejects_a_misspelled_variable_too(node):
    node.stop()
    status, output = run(*node.arguments, env=os.environ | {"RAFTD_HTTP_CRET": "secret"})
    assert status == 64 and "did you mean RAFTD_HTTP_CERT?" in output and "secret" not in output


def test_rules_from_a_file_mean_what_they_show(programs, node, random):
    admin = require_tokens(node)
    rules = ["kv/jobs/*", "kv/my config", "sessions/a%0D"]

    def create(name, text):
        words = ["token", "create", name, "--write", text, "--output=json", f"--endpoints={node.url}"]
        return run(programs.raftctl, *words, env=os.environ | {"RAFTCTL_TOKEN": admin.access.token})

    def stored(name):
        return [token["write"] for token in admin.ask("GET", "/v1/tokens").json()["tokens"] if token["name"] == name]

    assert create("plain", ",".join(rules)).status == 0
    separators = [",", ", ", "\n", "\r\n", "\r", ",\r\n", " \n\n\t", "\u00a0\n\ufeff"]
    for number in range(12):
        text = random.choice(["", "\ufeff", "\n  "]) + rules[0]
        text += "".join(random.choice(separators) + rule for rule in rules[1:]) + random.choice(["", "\r", " \r\n"])
        assert create(f"t{number}", text).status == 0 and stored(f"t{number}") == stored("plain"), text
    for text in "kv/a kv/b", "kv/a;kv/b", "kv/a\tb", "kv/a  # the settings", "kv/a\x1a", "kv/a,,kv/b", "\r\n":
        assert create("doubtful", text).status == 64 and stored("doubtful") == [], text
