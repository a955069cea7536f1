"""The client tests of earlier releases, run against the current clients and server."""
