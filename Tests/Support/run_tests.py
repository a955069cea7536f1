"""The entry point of scripts/test."""

from runner.command import main
from testbed.running import run

run(main)
