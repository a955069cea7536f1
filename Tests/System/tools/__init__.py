"""The tools of scripts/prove, the testbed, and the layout of the tests."""
