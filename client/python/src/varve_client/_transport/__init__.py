"""Connections, node discovery and retries."""
