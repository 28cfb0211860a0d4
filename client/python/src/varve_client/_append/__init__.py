"""The append pipeline."""
