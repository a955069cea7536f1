"""docs/reference says what the code says, and its generator notices when it does not."""

import os
import re
import subprocess

import pytest
from reference.errors import error_table
from reference.failure import SourceMismatch
from reference.markdown import prose, table
from reference.metrics import metric_sections
from reference.parts import read
from reference.routes import route_sections
from reference.server import ask_node
from reference.swift import SwiftSources
from reference.template import render
from testbed.programs import REPOSITORY


def reference(*arguments, **variables):
    command = [REPOSITORY / "scripts/reference", *arguments]
    return subprocess.run(command, env=os.environ | variables, capture_output=True, text=True, timeout=600)


def swift(**files):
    return SwiftSources({f"Module/{name}.swift": text for name, text in files.items()})


@pytest.mark.extended
@pytest.mark.ci
def test_the_pages_are_current_whatever_the_environment(programs):
    variables = {"RAFTD_BIN_DIR": str(programs.raftd.parent), "RAFTD_MAX_VALUE_SIZE": "invalid", "COLUMNS": "40"}
    result = reference("--check", **variables)
    assert result.returncode == 0, result.stdout + result.stderr


def test_a_stale_page_fails_the_check_until_it_is_generated_again(tmp_path):
    page = tmp_path / "limits.md"
    stale = "| Key | 1 byte |\n"
    page.write_text(stale)
    result = reference("--check", "--output", tmp_path, "limits.md")
    assert result.returncode == 1
    assert "limits.md is stale: run scripts/reference" in result.stdout
    assert page.read_text() == stale
    assert reference("--output", tmp_path, "limits.md").returncode == 0
    assert page.read_bytes() == (REPOSITORY / "docs/reference/limits.md").read_bytes()


def test_limits_are_evaluated_as_swift_does():
    sources = swift(
        Frame="// let size = 1\nstatic let size: Int = 64 << 20\nlet most = size + 512 << 10\ncall(at: 90_000, 1)",
        Value="let sizes = (1 << 10)...UInt64(Frame.size / 2)",
    )
    template = "{{size: Frame.most}}; {{size: Value.sizes}}; {{ms: Frame ~ call(at: #,}}"
    assert render("page.md", template, sources, {}).endswith("\n66,048 KiB; 1 KiB to 32 MiB; 90 s")


@pytest.mark.parametrize("source", ["let other = 1", "let size = 1\nlet size = 2", "let size = measured()"])
def test_a_limit_that_cannot_be_read_is_an_error(source):
    with pytest.raises(SourceMismatch, match=r"update \{\{size: Frame.size\}\} in .*pages/page.md"):
        render("page.md", "{{size: Frame.size}}", swift(Frame=source), {})


@pytest.fixture(scope="module")
def server_files():
    return read(REPOSITORY / "Sources", "[INP]*/**/*.swift")


@pytest.fixture(scope="module")
def openapi(programs):
    return ask_node(programs).openapi


@pytest.mark.parametrize(
    "added, removed, complaint",
    [
        ('APIError(\n  .gone, "new_code",\n  "text")', "", "describe the error code `new_code`"),
        ('throw .badRequest("new_code", "text")', "", "describe the error code `new_code`"),
        ('.error(message, code: "new_code")', "", "describe the error code `new_code`"),
        ('APIError(.gone, "no_space", "text")', "", "add the status 410 to `no_space`"),
        ("", '"lease_held"', "remove the error code `lease_held`"),
    ],
)
def test_error_codes_and_their_descriptions_must_agree(server_files, openapi, added, removed, complaint):
    files = {path: text.replace(removed, "") for path, text in server_files.items()} | {"API/New.swift": added}
    with pytest.raises(SourceMismatch, match=complaint):
        error_table(SwiftSources(files), openapi)


@pytest.mark.parametrize(
    "added, removed, complaint",
    [
        ('Route(read, "/v1/new[/]", .everybody, .tell(new), on: .both)', "", "describe the route `GET /v1/new`"),
        ('Route([.patch], "/v1/kv/{key...}", .permitted, .ask(new))', "", "describe the route `PATCH /v1/kv/{key}`"),
        ("", "txn", "serves `POST /v1/txn`, which is not in Routes.swift"),
    ],
)
def test_routes_and_their_descriptions_must_agree(server_files, openapi, added, removed, complaint):
    path = "Protocols/API/Routes.swift"
    files = server_files | {path: server_files[path].replace(removed, "") + added}
    with pytest.raises(SourceMismatch, match=re.escape(complaint)):
        route_sections(SwiftSources(files), openapi)


def test_metrics_come_from_the_sources_and_are_checked_against_a_node():
    sources = swift(Metrics='MetricsDocument\ndocument.add("raftd_peer_up", "Only a leader has it.", by: "peer", all)')
    assert "| `raftd_peer_up` | gauge | `peer` | Only a leader has it. |" in metric_sections(sources, "")
    with pytest.raises(SourceMismatch, match="the counter `raftd_unread_total`"):
        metric_sections(sources, "# TYPE raftd_unread_total counter\n")


def test_text_from_the_code_stays_text():
    row = [prose("kv/* or <b> [a](b), `x|*` and\n --max-size")]
    assert table(["Text"], [row]).endswith(r"| kv/\* or \<b> [a]\(b), `x\|*` and `--max-size` |")
