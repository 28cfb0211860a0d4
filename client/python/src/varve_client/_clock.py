"""Clocks for timeouts, which keep running while a test fakes the time, as with freezegun."""

import sys
import time
from functools import partial

# Unlike CLOCK_REALTIME, time-machine does not fake it. It lags by less than the tolerance, in seconds.
_LINUX_CLOCK_REALTIME_COARSE = 5
_TOLERANCE = 0.05

if sys.platform == "win32":
    # freezegun also replaces module attributes that refer to the functions themselves.
    monotonic, _real_time = partial(time.monotonic), partial(time.time)
else:
    monotonic = partial(time.clock_gettime, time.CLOCK_MONOTONIC)
    _real_time = partial(
        time.clock_gettime, _LINUX_CLOCK_REALTIME_COARSE if sys.platform == "linux" else time.CLOCK_REALTIME
    )


def to_grpc_timeout(seconds: float) -> float:
    """gRPC adds a timeout to `time.time()`, but compares the sum with the real time."""
    # In this order, a thread switch between the two readings cannot shorten the timeout.
    faked = time.time()
    skew = _real_time() - faked
    return seconds + skew if abs(skew) > _TOLERANCE else seconds
