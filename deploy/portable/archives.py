"""Writes a tree as a tarball or as the wheel raftd-server. The same files and time give the same bytes."""

import gzip
import hashlib
import io
import tarfile
import time
import zipfile
from base64 import urlsafe_b64encode
from pathlib import Path
from typing import NamedTuple

from bundle import BINARIES

METADATA = """\
Metadata-Version: 2.4
Name: raftd-server
Version: {version}
Summary: The raftd and raftctl binaries, with the libraries that they need
License: Apache-2.0; the bundled libraries have their own licenses
Requires-Python: >=3.11
"""
WHEEL = """\
Wheel-Version: 1.0
Generator: raftd
Root-Is-Purelib: false
Tag: py3-none-{platform}
"""


class Member(NamedTuple):
    contents: bytes
    mode: int = 0o644


def write_tarball(tree: Path, target: Path, timestamp: int) -> None:
    """It unpacks into one directory, named like the archive."""
    with gzip.GzipFile(target, "wb", 6, mtime=timestamp) as stream, tarfile.open(fileobj=stream, mode="w") as archive:
        for name, member in _members(tree, target.name.removesuffix(".tar.gz")).items():
            info = tarfile.TarInfo(name)
            info.size = len(member.contents)
            info.mode = member.mode
            info.mtime = timestamp
            archive.addfile(info, io.BytesIO(member.contents))


def write_wheel(tree: Path, directory: Path, version: str, platform: str, timestamp: int) -> Path:
    """Returns the wheel's path. It installs `share` under the environment's prefix."""
    stem = f"raftd_server-{version}"
    licenses = _members(tree / "licenses", f"{stem}.dist-info/licenses")
    metadata = METADATA.format(version=version) + "".join(f"License-File: {Path(name).name}\n" for name in licenses)
    commands = "[console_scripts]\n" + "".join(f"{name} = raftd_server:{name}\n" for name in BINARIES)
    members = {
        "raftd_server/__init__.py": Member((Path(__file__).parent / "raftd_server/__init__.py").read_bytes()),
        **_members(tree / "bin", "raftd_server/bin"),
        **_members(tree / "lib", "raftd_server/lib"),
        **_members(tree / "share", f"{stem}.data/data/share"),
        **licenses,
        f"{stem}.dist-info/METADATA": Member(metadata.encode()),
        f"{stem}.dist-info/WHEEL": Member(WHEEL.format(platform=platform).encode()),
        f"{stem}.dist-info/entry_points.txt": Member(commands.encode()),
    }
    record = "".join(f"{name},sha256={_digest(data)},{len(data)}\n" for name, (data, _) in members.items())
    members[f"{stem}.dist-info/RECORD"] = Member(f"{record}{stem}.dist-info/RECORD,,\n".encode())

    target = directory / f"{stem}-py3-none-{platform}.whl"
    # ZIP has no dates before 1980.
    date = max(time.gmtime(timestamp)[:6], (1980, 1, 1, 0, 0, 0))
    with zipfile.ZipFile(target, "w") as archive:
        for name, member in members.items():
            info = zipfile.ZipInfo(name, date)
            info.external_attr = (0o100000 | member.mode) << 16
            archive.writestr(info, member.contents, zipfile.ZIP_DEFLATED)
    return target


def _members(directory: Path, prefix: str) -> dict[str, Member]:
    return {
        f"{prefix}/{file.relative_to(directory)}": Member(
            file.read_bytes(), 0o755 if file.stat().st_mode & 0o100 else 0o644
        )
        for file in sorted(directory.rglob("*"))
        if file.is_file()
    }


def _digest(contents: bytes) -> str:
    return urlsafe_b64encode(hashlib.sha256(contents).digest()).rstrip(b"=").decode()
