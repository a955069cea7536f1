"""Clients, commands and assertions that the tests of several features share. They may use pytest."""
