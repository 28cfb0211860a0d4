"""Erases fields of events, and keeps the events."""
