"""The body of scripts/loadtest. scripts/measure/loadtest shares its steps."""
