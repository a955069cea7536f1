"""The Go, TypeScript and Python clients that OpenAPI Generator makes of /openapi.json compile and work.

Each program in drivers/ copies the file `value` through a key, and makes the calls of calls.json. It writes each
response to results.json twice: as it arrived, and as the client has decoded it.
"""

import json
import os
import re
import shutil
import sys
from base64 import b64encode
from datetime import datetime
from pathlib import Path

import pytest
from testbed.javascript import with_tools
from testbed.packages import pins, require_debian
from testbed.support.callers import api
from testbed.support.commands import output_of

DRIVERS = Path(__file__).with_name("drivers")
BYTES = bytes(range(256))
MESSAGES = [{"parts": [1, None], "role": "user"}, "text", 0, False]
TRANSACTION = {
    "compare": [{"key": "text", "exists": False}, {"key": "a/b c", "value_base64": b64encode(BYTES).decode()}],
    "then": [
        {"put": {"key": "text", "value": ""}},
        {"put": {"key": "binary", "value_base64": "/w=="}},
        {"get": {"key": "a/b c"}},
        {"get": {"key": "absent"}},
        {"delete": {"key": "old"}},
    ],
}
WRITE = {"append": [{"data": each} for each in MESSAGES], "set": {"a": 1}, "ttl": 86400.125}
STAGE = {"id": "s", "append": [{"data": "x"}, {"data_text": "1"}, {"output_heap": "h", "code": "x"}]}
LOG, QUEUE = {"name": "user/chat"}, {"name": "mail"}
CALLS = [
    # Tag, operation, path variables, other arguments (a body under its schema's name), and a pattern for the response.
    ("Keys", "transact", {}, {"Transaction": TRANSACTION}, '"succeeded": true.*"value_base64".*"get": null'),
    ("Keys", "listKeys", {}, {}, '"/w==".*"value": ""'),
    ("Keys", "listChanges", {}, {"fromRevision": 1}, '"binary"'),
    ("Sessions", "writeSession", LOG, {"SessionWrite": WRITE, "dryRun": True}, '"dry_run": true'),
    ("Sessions", "writeSession", LOG, {"SessionWrite": WRITE, "info": True}, '"created": true.*"ttl": 86400.125'),
    ("Sessions", "listEntries", LOG, {}, ".*".join(re.escape(f'"data": {json.dumps(each)}') for each in MESSAGES)),
    ("Sessions", "stageEntries", LOG, {"Stage": STAGE}, '"count": 3'),
    ("Sessions", "writeSession", LOG, {"SessionWrite": {"close": {"reason": "done"}}}, '"next_index": 4'),
    ("Sessions", "getSession", LOG, {}, '"reason": "done"'),
    ("Sessions", "listSessions", {}, {}, r'\["user/chat"\]'),
    ("Sessions", "listSessions", {}, {"detail": True, "state": True}, '"state": {"a": 1}'),
    ("Heaps", "queryHeaps", {}, {}, '"env": "prod"'),
    ("Leases", "acquireLease", {"name": "lock"}, {"Acquire": {"owner": "me", "ttl": 600}}, '"token"'),
    ("Leases", "listLeases", {}, {}, '"owner": "me"'),
    ("Queues", "addJobs", QUEUE, {"JobsToAdd": {"jobs": [{"id": "a/1", "data": MESSAGES[0]}]}}, r"\[true\]"),
    ("Queues", "claimJobs", QUEUE, {"Claim": {"worker": "w", "lease_ttl": 600}}, '"role": "user"'),
    ("Queues", "listJobs", QUEUE, {"state": "running"}, '"worker": "w"'),
    ("Queues", "getJob", QUEUE | {"id": "a/1"}, {}, '"state": "running"'),
    ("Queues", "listQueues", {}, {}, '"running": 1'),
    ("Queues", "cancelJob", QUEUE | {"id": "a/1"}, {}, '"cancelled": 1'),
    ("Backups", "deleteBackupSchedule", {}, {}, '"ok": true'),
    ("Storage", "getUsage", {}, {}, '"user/chat"'),
    ("Cluster", "getCluster", {}, {}, '"role": "leader"'),
    ("Cluster", "getClusterTimeline", {}, {}, r'"time": \d{13}'),
    ("Cluster", "getNodeStatus", {}, {}, '"role": "Leader"'),
]


@pytest.fixture(scope="module")
def environment(tmp_path_factory):
    """A virtual environment with the generator, and with what its Python client needs."""
    require_debian("default-jre-headless")
    folder = tmp_path_factory.mktemp("generator")
    uv = [sys.executable, "-m", "uv"]
    output_of(*uv, "venv", "--python", sys.executable, folder)
    output_of(*uv, "pip", "install", "--python", folder, *pins("openapi-generator"), seconds=600)
    return folder


def run_go(folder, url, environment):
    require_debian("golang-go")
    shutil.copytree(folder / "client", folder / "src/client")
    variables = {"GO111MODULE": "off", "GOPATH": str(folder), "CGO_ENABLED": "0"}
    output_of("go", "run", "main.go", url, cwd=folder, env=os.environ | variables, seconds=600)


def run_typescript(folder, url, environment):
    # The defaults of tsc, with which the generated code is meant to be compiled.
    options = {"lib": ["dom", "dom.iterable", "esnext", "deno.ns"], "noImplicitOverride": False}
    (folder / "deno.json").write_text(json.dumps({"unstable": ["sloppy-imports"], "compilerOptions": options}))
    output_of("deno", "run", "--check", "--allow-all", "main.ts", url, cwd=folder, env=with_tools(), seconds=600)


def run_python(folder, url, environment):
    variables = os.environ | {"PYTHONPATH": str(folder / "client")}
    output_of(environment / "bin/python", "main.py", url, cwd=folder, env=variables, seconds=600)


def values_in(document):
    """All values but null, since a client may rename members, and need not distinguish null from absence."""
    if isinstance(document, dict | list):
        members = document.values() if isinstance(document, dict) else document
        return sorted(value for each in members for value in values_in(each))
    if isinstance(document, str) and re.fullmatch(r"\d{4}-\d\d-\d\dT[\d:.]+(Z|\+00:00)", document):
        return [str(datetime.fromisoformat(document))]
    return [] if document is None else [repr(float(document) if type(document) is int else document)]


@pytest.mark.nightly(job="integrations")
@pytest.mark.parametrize(
    ("language", "run"), [("go", run_go), ("typescript-fetch", run_typescript), ("python", run_python)]
)
def test_a_generated_client_returns_what_the_node_has_sent(member, environment, tmp_path, language, run):
    folder = shutil.copytree(DRIVERS, tmp_path / "program")
    (folder / "openapi.json").write_bytes(member.get("/openapi.json").body)
    [generator] = environment.glob("lib/*/site-packages/openapi_generator_cli/openapi-generator.jar")
    options = ["-i", "openapi.json", "-g", language, "-o", "client", "--global-property", "apiTests=false"]
    output_of("java", "-XX:TieredStopAtLevel=1", "-jar", generator, "generate", *options, cwd=folder, seconds=600)
    calls = [
        {"tag": tag, "operation": operation, "path": list(path.items()), "arguments": arguments}
        for tag, operation, path, arguments, _ in CALLS
    ]
    (folder / "calls.json").write_text(json.dumps(calls))
    (folder / "value").write_bytes(BYTES)
    assert api(member).ask("PUT", "/v1/heaps/heap/tags", json={"env": "prod"}).status == 200

    run(folder, member.url, environment)

    assert (folder / "copy").read_bytes() == BYTES
    results = json.loads((folder / "results.json").read_text())
    for (_, operation, *_, pattern), (sent, decoded) in zip(CALLS, results, strict=True):
        assert re.search(pattern, json.dumps(sent)), (operation, sent)
        assert values_in(decoded) == values_in(sent), (operation, sent, decoded)
