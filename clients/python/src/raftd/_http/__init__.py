"""HTTP/1.1: messages, their wire format, sockets, TLS and connection pools."""
