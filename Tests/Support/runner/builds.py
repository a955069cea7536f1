"""The two builds that tests run on (docs/decisions/0032-build-time.md)."""

COMPILER_FLAGS = "-whole-module-optimization -num-threads 2 -no-emit-module-separately-wmo -index-ignore-system-modules"
SWIFT_OPTIONS = (
    f"--scratch-path .build/tests -debug-info-format none -Xswiftc {COMPILER_FLAGS.replace(' ', ' -Xswiftc ')}"
)
WITH_TESTS = "--build-tests --disable-xctest"

INCREMENTAL = (f"swift build {SWIFT_OPTIONS}", ".build/tests/debug")
"""The command and the folder of the default tier's binaries. `WITH_TESTS` adds the test targets to that build."""

CHECKS = "-Xswiftc -enforce-exclusivity=checked -Xswiftc -assert-config -Xswiftc Debug"
OPTIMIZED = (f"scripts/build raftd raftctl raftsim --scratch-path .build/extended {CHECKS}", ".build/extended/release")
"""The same for release binaries with the run-time checks of a debug build."""
