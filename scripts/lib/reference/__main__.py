"""Usage: scripts/reference [--check] [PAGE...]

Generates the pages of docs/reference, or the named ones, from the code. With --check it changes nothing, and exits with
status 1 if a page is stale. It uses the binaries in RAFTD_BIN_DIR, or builds them.
"""

from testbed.running import run

from reference.command import main

if __name__ == "__main__":
    run(lambda: main(__doc__))
