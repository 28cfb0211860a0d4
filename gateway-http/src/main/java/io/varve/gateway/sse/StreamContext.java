package io.varve.gateway.sse;

import java.time.Clock;
import java.time.Instant;

/**
 * Dependencies shared by all stream components.
 *
 * @param clock the clock for token expiry
 */
record StreamContext(
    StreamOptions options,
    Clock clock,
    StreamThread thread,
    StreamMemory memory,
    StreamMetrics metrics) {

  Instant now() {
    return clock.instant();
  }
}
