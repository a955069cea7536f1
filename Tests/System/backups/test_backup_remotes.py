"""Remotes that fail, and the credentials of remotes."""

import shutil
import socket
import threading
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from testbed.ports import LOOPBACK
from testbed.support.backups import check, files, wait_backups, write
from testbed.support.commands import output_of
from testbed.support.waiting import eventually

pytestmark = pytest.mark.debian("rclone")
ACCESS_KEY = "AKIA0TEST0ACCESS0KEY"
SECRET_KEY = "test0secret0key0of0the0bucket"


class Forbidden(BaseHTTPRequestHandler):
    """Rejects every request as S3 does, and quotes the access key."""

    def do_GET(self):
        body = f"<Error><Code>InvalidAccessKeyId</Code><Message>Unknown key {ACCESS_KEY}</Message></Error>".encode()
        self.send_response(403)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@pytest.fixture
def forbidding_port():
    with ThreadingHTTPServer((LOOPBACK, 0), Forbidden) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        yield server.server_port
        server.shutdown()


@pytest.fixture
def closed_port():
    """Bound, so that nothing else can listen on it."""
    with socket.socket() as unused:
        unused.bind((LOOPBACK, 0))
        yield unused.getsockname()[1]


def bucket(port):
    keys = f"access_key_id={ACCESS_KEY},secret_access_key={SECRET_KEY}"
    return f":s3,provider=Other,region=test,{keys},endpoint='http://{LOOPBACK}:{port}':bucket/raftd"


def check_commands_fail(raftctl, node, location, reason, **variables):
    commands = [
        ["backup", "--every", "1h"],
        ["backups"],
        ["verify"],
        ["prune", "--keep-last", 1],
        ["restore", "restored", "--cluster-port", 1],
    ]
    started = [raftctl.start(*words, "--repo", location, **variables) for words in commands]
    for command in started:
        with closing(command):
            assert command.wait(120) == 1, command.output
        assert ":s3:bucket/raftd" in command.output and reason in command.output
        assert ACCESS_KEY not in command.output and SECRET_KEY not in command.output
    assert not (raftctl.folder / "restored" / "cluster-node1").exists()
    # The schedule is recorded, so that a job that never succeeds becomes overdue.
    wait_backups(node, last=None, interval=3600, overdue=False, running=0)


def test_a_missing_rclone_is_reported(raftctl, source, closed_port, tmp_path):
    (tmp_path / "bin").mkdir()
    # The tests start every command through it.
    (tmp_path / "bin" / "setpriv").symlink_to(shutil.which("setpriv"))
    check_commands_fail(raftctl, source, bucket(closed_port), "apt install rclone", PATH=str(tmp_path / "bin"))


def test_an_unreachable_bucket_is_reported(raftctl, source, closed_port):
    check_commands_fail(raftctl, source, bucket(closed_port), "connection refused", RCLONE_LOW_LEVEL_RETRIES="1")


def test_wrong_credentials_are_reported(raftctl, source, forbidding_port):
    check_commands_fail(raftctl, source, bucket(forbidding_port), "InvalidAccessKeyId")


@pytest.mark.ci
def test_an_encrypted_remote_restores_and_its_password_is_not_recorded(raftctl, source, tmp_path):
    password = output_of("rclone", "obscure", "passphrase", env=raftctl.environment).strip()
    location = f":crypt,remote={tmp_path}/encrypted,password={password}:raftd"
    data = write(source, {"h": b"confidential contents"})
    shown = [raftctl("backup", "--repo", location).text]
    assert eventually("the record", lambda: wait_backups(source)["last"])["location"] == ":crypt:raftd"
    shown += [raftctl("status", status=None).text, source.logged]
    shown += [source.get(path).text for path in ("/v1/cluster", "/metrics", "/v1/backup")]
    assert not any(data["h"] in stored for stored in files(tmp_path / "encrypted").values())
    shown.append(raftctl.restore(source, "--repo", location).text)
    assert not any(password in text for text in shown)
    check(source, data)
