"""Builds raftd and raftctl for arm64 with Debian's Swift, and runs them under qemu. Needs root."""

import json
import shlex
from pathlib import Path

from testbed.programs import Programs

from . import systems
from .fresh_system import DEBIAN_SWIFT, FreshSystem

LIBRARIES = "libc6-dev,libisal-dev,libnghttp2-dev,libssl-dev,libstdc++-15-dev,libswiftlang,libutf8proc-dev,libuv1-dev"
SWIFT = "usr/libexec/swift/lib/swift"
DESTINATION = {
    "version": 1,
    "sdk": "/sysroot",
    "toolchain-bin-dir": "/usr/libexec/swift/bin",
    "target": "aarch64-unknown-linux-gnu",
    "extra-cc-flags": ["-fPIC"],
    "extra-cpp-flags": [],
    # Without -sdk, the compiler does not find the module Glibc.
    "extra-swiftc-flags": ["-sdk", "/sysroot", "-resource-dir", f"/sysroot/{SWIFT}", "-use-ld=lld"],
}
# The modules of the standard library are in the package of the compiler.
BUILD = f"""
scripts/setup --without-python
sudo dpkg --add-architecture arm64
sudo apt-get -qq update
apt-get -qq download swiftlang:arm64
dpkg-deb --fsys-tarfile swiftlang_*_arm64.deb | sudo tar -xC /sysroot ./{SWIFT}
sudo ln -sfn ../libexec/swift/lib/swift /sysroot/usr/lib/swift
sudo ln -sfn /usr/libexec/swift/lib/clang /sysroot/usr/libexec/swift/lib/clang
[[ -e /sysroot/lib ]] || sudo ln -s usr/lib /sysroot/lib
export PKG_CONFIG_LIBDIR=/sysroot/usr/lib/aarch64-linux-gnu/pkgconfig
export PKG_CONFIG_PATH=$PKG_CONFIG_LIBDIR
for program in raftd raftctl; do
    scripts/lib/swift-build --product $program --destination /sources/arm64.json -debug-info-format none \
        --disable-index-store -Xswiftc -wmo -Xswiftc -disable-batch-mode -Xswiftc -num-threads -Xswiftc 2 \
        -Xswiftc -no-emit-module-separately-wmo
done
"""


def emulated_programs(folder: Path) -> Programs:
    """Returns scripts that run the binaries of the last commit. They are not optimized, which shortens the build."""
    system = FreshSystem(folder, "sid", f"{DEBIAN_SWIFT},qemu-user")
    sysroot = system.root / "sysroot"
    systems.extract(sysroot, "sid", "arm64", LIBRARIES)
    (system.root / "sources/arm64.json").write_text(json.dumps(DESTINATION))
    system.run(BUILD)

    libraries = f"LD_LIBRARY_PATH={sysroot}/{SWIFT}/linux:{sysroot}/usr/lib/aarch64-linux-gnu"
    # qemu is linked statically, and rejects a binary of another architecture.
    qemu = [f"{system.root}/usr/bin/qemu-aarch64", "-L", str(sysroot), "-E", libraries]
    programs = Programs(folder / "raftd", folder / "raftctl")
    for script in (programs.raftd, programs.raftctl):
        binary = f"{system.clone}/.build/aarch64-unknown-linux-gnu/debug/{script.name}"
        script.write_text(f'#!/bin/sh\nexec {shlex.join([*qemu, binary])} "$@"\n')
        script.chmod(0o755)
    return programs
