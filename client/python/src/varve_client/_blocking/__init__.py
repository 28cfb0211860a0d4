"""The blocking API: the asyncio client, run on a background thread."""
