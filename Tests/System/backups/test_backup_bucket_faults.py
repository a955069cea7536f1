"""Buckets that fail, stall or deny requests, and encrypted repositories that are damaged."""

import os

import pytest
from testbed.support.backups import check, files, flip_bit, ids, write
from testbed.support.bucket import Fault
from testbed.support.commands import output_of
from testbed.support.heaps import noise, sha256, store

pytestmark = [pytest.mark.extended, pytest.mark.debian("rclone")]


@pytest.mark.ci
def test_a_backup_needs_no_permission_to_delete_or_to_create_buckets(raftctl, source, bucket):
    write(source, {"h": b"contents"})
    assert raftctl.json("backup", "--every", "1h")["complete"]
    assert raftctl.json("backup", "--every", "1h")["skipped"]
    assert {request.split()[0] for request in bucket.requests} == {"LIST", "HEAD", "GET", "PUT"}


def test_commands_end_if_all_requests_for_many_chunks_fail(raftctl, source, bucket):
    """More than 32 failed lookups deadlock rclone before 1.63."""
    for number in range(50):
        store(source, f"h{number}", noise(number, 100))
    bucket.inject(Fault.DENY, *(f"{action} repo/chunks/" for action in ("HEAD", "GET", "PUT", "DELETE")))
    assert "cannot write to" in raftctl("backup", status=1).errors
    assert raftctl.listed("repo") == []
    cluster = raftctl.json("backup", "--repo", "repo")["cluster_id"]
    # An outage is not a loss that the flag accepts.
    assert "cannot read from" in raftctl.restore_fails("--allow-missing-contents")
    assert "cannot delete from" in raftctl("prune", "--remove-cluster", cluster, status=1).errors


@pytest.mark.parametrize("action", ["LIST", "GET"])
def test_a_stalled_request_fails_the_backup(raftctl, source, bucket, action):
    bucket.inject(Fault.STALL, action)
    assert "no progress" in raftctl("backup", "--stall-timeout", "2s", status=1, RCLONE_TIMEOUT="1h").errors


def test_a_slow_transfer_may_outlast_the_stall_timeout(raftctl, saved, bucket):
    bucket.inject(Fault.TRICKLE, "GET repo/chunks/")
    raftctl("restore", "restored", "--cluster-port", 1, RAFTCTL_STALL_TIMEOUT="15s")


def test_unreadable_chunks_are_named_and_the_rest_restores(raftctl, source, bucket):
    lost = write(source, {f"lost{number}": noise(number, 100) for number in range(10)})
    intact = write(source, {f"intact{number}": b"%d" % number for number in range(10)})
    raftctl("backup", "--repo", "repo")
    chunks = [f"chunks/{sha256(contents)}" for contents in lost.values()]
    bucket.inject(Fault.DENY, *(f"GET repo/{chunk}" for chunk in chunks))
    errors = raftctl.restore(source, "--allow-missing-contents").errors
    assert all(chunk in errors for chunk in chunks) and errors.count("is unreadable") == len(lost)
    check(source, intact)


@pytest.mark.ci
def test_a_chunk_that_is_corrupted_in_transit_is_read_again(raftctl, saved, bucket, spare, tmp_path):
    corrupted = []

    def corrupt_first_chunk(request):
        if corrupted or not request.startswith("GET repo/chunks/"):
            return None
        corrupted.append(request)
        return Fault.CORRUPT

    bucket.fault = corrupt_first_chunk
    raftctl.restore(spare)
    (download,) = corrupted
    assert bucket.requests.count(download) == 2
    check(spare, saved.versions[-1])
    assert files(tmp_path / "repo") == files(saved.folder / "repo")


@pytest.mark.parametrize("fault", [Fault.FAIL, Fault.DISCONNECT, Fault.TRUNCATE])
def test_a_failed_listing_is_not_an_empty_repository(raftctl, saved, bucket, fault):
    bucket.inject(fault, "LIST repo/backups/")
    assert "cannot list" in raftctl("backups", status=1).errors


def test_a_mistyped_bucket_is_not_an_empty_repository(raftctl, bucket):
    assert "check the bucket" in raftctl("backups", "--repo", "s3:bukcet/repo", status=1).errors


def test_an_unusable_temporary_directory_is_not_an_empty_repository(raftctl, saved, bucket):
    assert "TMPDIR" in raftctl("backups", status=1, TMPDIR="complete/not-a-directory").errors


def test_prune_removes_interrupted_uploads_only_within_the_repository(raftctl, saved, bucket, tmp_path):
    foreign = {"video", "repo2/snapshots/large", "other/repo/snapshots/large"}
    bucket.multipart_uploads = foreign | {"repo/snapshots/large"}
    leftover = tmp_path / f"repo/chunks/{sha256(b'')}-{'0' * 16}.1a2b3c4d.partial"
    leftover.write_bytes(b"half")
    assert ids(raftctl.json("prune", "--keep-last", 2)["removed"]) == ids(saved.backups[:1])
    assert bucket.multipart_uploads == foreign and not leftover.exists()


def encrypted(raftctl, password):
    obscured = output_of("rclone", "obscure", password, env=raftctl.environment).strip()
    return f":crypt,remote={raftctl.folder}/encrypted,password={obscured}:"


def test_damaged_encrypted_chunks_are_named_and_the_rest_restores(raftctl, source, tmp_path):
    lengths = [0, 20, 32, 40, 5_000]  # Around the ends of crypt's header and of the first authenticator.
    lost = write(source, {f"lost{number}": noise(number, 30_000) for number in range(20)})
    intact = write(source, {"intact": b"contents"})
    raftctl("backup", "--repo", "repo")
    location = encrypted(raftctl, "right")
    output_of("rclone", "copy", tmp_path / "repo", location, env=raftctl.environment)
    for path in (tmp_path / "encrypted").glob("*/*"):
        if path.stat().st_size > 30_000:
            os.truncate(path, lengths.pop()) if lengths else flip_bit(path)

    report = raftctl("verify", "--repo", location, status=1).text
    assert all(sha256(contents) in report for contents in lost.values()) and report.count("  chunks/") == len(lost)
    result = raftctl.restore(source, "--repo", location, "--allow-missing-contents", "--output", "json")
    assert set(result.json()["incomplete_heap_names"]) == lost.keys()
    check(source, intact)
    assert "password" in raftctl("backups", "--repo", encrypted(raftctl, "wrong"), status=1).errors
