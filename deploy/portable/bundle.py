"""Lays out the binaries with their shared libraries, so that they run from any directory."""

import os
import re
import shutil
import subprocess
from pathlib import Path

BINARIES = ["raftd", "raftctl"]
SYSTEM_LIBRARIES = re.compile(r"(libc|libm|libdl|librt|libutil|libpthread|libstdc\+\+|libgcc_s)\.so\.|ld-linux")
"""What a minimal Debian has and the manylinux tags guarantee. Every other library is bundled."""
GLIBC_WITH_GLIBCXX = {29: 34, 30: 35}
"""The oldest N for which manylinux_2_N guarantees libstdc++'s symbol version GLIBCXX_3.4.x, by x."""


def lay_out(binaries: Path, tree: Path) -> None:
    """Creates bin, lib and licenses in `tree`."""
    libraries = {name: path for binary in BINARIES for name, path in _libraries_of(binaries / binary).items()}
    for name in BINARIES:
        binary = _copy_stripped(binaries / name, tree / "bin" / name)
        # Unlike RUNPATH, RPATH also applies to the libraries' dependencies, and LD_LIBRARY_PATH does not override it.
        subprocess.run(["patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/../lib", binary], check=True)
    (tree / "licenses").mkdir()
    for name, path in libraries.items():
        _copy_stripped(path, tree / "lib" / name)
        for title, file in _licenses_of(path).items():
            shutil.copyfile(file, tree / "licenses" / title)


def platform_tag(tree: Path) -> str:
    """The oldest manylinux tag that has every symbol version which the files in `tree` need."""
    needs = _output("objdump", "--private-headers", *tree.glob("bin/*"), *tree.glob("lib/*"))
    glibc = [int(minor) for minor in re.findall(r"\bGLIBC_2\.(\d+)", needs)]
    if "GLIBC_ABI_DT_RELR" in needs:
        glibc.append(36)
    glibcxx = max((int(patch) for patch in re.findall(r"\bGLIBCXX_3\.4\.(\d+)", needs)), default=0)
    this_machine = int((os.confstr("CS_GNU_LIBC_VERSION") or "").split(".")[1])
    glibc.append(next((minor for patch, minor in GLIBC_WITH_GLIBCXX.items() if glibcxx <= patch), this_machine))
    return f"manylinux_2_{max(glibc)}_{os.uname().machine}"


def _libraries_of(binary: Path) -> dict[str, Path]:
    found = dict(re.findall(r"(?m)^\s*(\S+) => (.+?)(?: \(0x\w+\))?$", _output("ldd", binary)))
    if missing := [name for name, path in found.items() if path == "not found"]:
        raise SystemExit(f"{binary} needs {', '.join(missing)}: package it on the machine that built it")
    return {name: Path(path) for name, path in found.items() if not SYSTEM_LIBRARIES.search(name)}


def _licenses_of(library: Path) -> dict[str, Path]:
    """The license files of a library of the Swift toolchain or of a Debian package, by their name in the bundle."""
    if library.match("lib/swift/linux/*"):
        return {"swift": library.parents[3] / "share/swift/LICENSE.txt"}
    # dpkg records a file under /lib or under /usr/lib, depending on the package.
    pattern = f"*{str(library.resolve()).removeprefix('/usr')}"
    owner = subprocess.run(["dpkg-query", "--search", pattern], capture_output=True, text=True).stdout.partition(":")[0]
    if not owner:
        raise SystemExit(f"cannot find the license of {library}: link against the library of a Debian package")
    notice = Path("/usr/share/doc", owner, "copyright")
    cited = re.findall(r"/usr/share/common-licenses/[\w.+-]*\w", notice.read_text())
    return {owner: notice} | {Path(path).name: Path(path) for path in cited}


def _copy_stripped(source: Path, target: Path) -> Path:
    target.parent.mkdir(parents=True, exist_ok=True)
    subprocess.run(["strip", "--strip-unneeded", "-o", target, source], check=True)
    target.chmod(0o755)
    return target


def _output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout
