"""Projections into SQL databases."""
