"""TLS, tokens and limits."""
