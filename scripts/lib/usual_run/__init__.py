"""The usual run: all that scripts/test runs."""
