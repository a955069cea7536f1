"""Uploads and backups record the user's plain alternatives. At these sizes a missed bound is accepted."""

import json

import pytest
from testbed.programs import REPOSITORY
from testbed.support.commands import run

pytestmark = pytest.mark.nightly(job="benchmarks")


def recorded(command, folder):
    name, part, *arguments = command.split()
    _, output = run(REPOSITORY / "scripts/measure", name, part, *arguments, "--out=out.json", cwd=folder, seconds=600)
    assert (folder / "out.json").exists(), output
    return json.loads((folder / "out.json").read_text())[part]


@pytest.mark.debian("nginx")
def test_an_upload_is_compared_with_writers_with_and_without_hashing(tmp_path):
    figures = recorded("contents large --mb 10 --runs 1", tmp_path)["runs"]
    for name in "plain_write", "three_writers":
        assert {f"{name}_mb_per_s", f"upload_over_{name}"} <= figures.keys()


@pytest.mark.debian("rclone")
def test_a_backup_is_compared_with_copies_with_and_without_hashing(tmp_path):
    figures = recorded("backup heaps --mb 2 --heaps 20 --s3 moto", tmp_path)["results"]
    for name in "plain_rclone_default", "plain_rclone_16", "rclone_default", "rclone_16":
        assert {f"{name}_s", f"first_over_{name}"} <= figures.keys()
