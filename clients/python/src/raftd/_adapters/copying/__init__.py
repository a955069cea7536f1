"""Copies conversations between two stores of a framework. Each framework's package has a `_copying` of its own."""
