#!/usr/bin/env python3
"""Usage: deploy/portable/build.py USR VERSION OUTPUT

Builds the tarball and the wheel raftd-server in OUTPUT, from the files that scripts/package has laid out in USR, and
prints their paths. SOURCE_DATE_EPOCH is the date of their members.
"""

import os
import shutil
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

import archives
import bundle

REPOSITORY = Path(__file__).resolve().parents[2]
SHARED = {
    "bash-completion": "bash-completion",
    "fish": "fish",
    "man": "man",
    "zsh/vendor-completions": "zsh/site-functions",
}
"""Directories under Debian's /usr/share, with their names under any other prefix."""


def main() -> None:
    usr, version, output = sys.argv[1:]
    timestamp = int(os.environ["SOURCE_DATE_EPOCH"])
    with TemporaryDirectory(prefix="raftd-portable-") as directory:
        tree = Path(directory)
        bundle.lay_out(Path(usr, "bin"), tree)
        for source, target in SHARED.items():
            shutil.copytree(Path(usr, "share", source), tree / "share" / target)
        for name in ("LICENSE", "NOTICE"):
            shutil.copyfile(REPOSITORY / name, tree / "licenses" / name)
        tarball = Path(output, f"raftd-{version}-linux-{os.uname().machine}.tar.gz")
        archives.write_tarball(tree, tarball, timestamp)
        print(tarball)
        print(archives.write_wheel(tree, Path(output), version, bundle.platform_tag(tree), timestamp))


if __name__ == "__main__":
    main()
