"""Reads, subscriptions and watches, which resume on another node."""
