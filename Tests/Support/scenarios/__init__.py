"""The commands of scripts/prove: `NAME.py` or `NAME/command.py`, each with a `main`, and what they share."""
