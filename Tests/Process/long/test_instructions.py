"""The cost of a request. It runs alone: on a busy machine more heartbeats fall between two counts."""

from support.commands import output_of
from testbed.programs import REPOSITORY


def test_no_request_takes_a_tenth_more_than_recorded():
    output_of(REPOSITORY / "scripts/measure/instructions", "--build", "tests", "--requests", 500, seconds=300)
