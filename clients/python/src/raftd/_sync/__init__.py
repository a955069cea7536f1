"""The client for programs without asyncio. Most of it is made of `_async` by scripts/lib/sync_client.py."""
