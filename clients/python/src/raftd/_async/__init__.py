"""The client for programs with asyncio. `_sync` is made of it by scripts/fix, but for `holding` and `pools`."""
