"""Clients that send thousands of requests at once, and count large responses without storing them."""
