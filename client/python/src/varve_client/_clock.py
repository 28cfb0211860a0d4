"""The clock for timeouts."""

from time import monotonic as monotonic
