"""The cost of a request, counted so that it does not depend on how busy the machine is."""

from support.commands import output_of
from testbed.programs import REPOSITORY


def test_no_request_takes_a_tenth_more_than_recorded():
    output_of(REPOSITORY / "scripts/measure/instructions", "--build", "tests", "--requests", 500, seconds=300)
