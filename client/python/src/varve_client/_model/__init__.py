"""Aggregates and typed handlers."""
