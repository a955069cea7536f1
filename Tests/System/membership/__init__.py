"""Formation, joins and leaves."""
