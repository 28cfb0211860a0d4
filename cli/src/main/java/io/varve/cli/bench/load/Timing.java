package io.varve.cli.bench.load;

import java.time.Duration;
import java.util.Optional;

/**
 * A benchmark's schedule.
 *
 * @param warmup the warm-up time; empty = until performance stops improving
 * @param measured the measurement time
 * @param rate operations per second, each timed from its scheduled start; 0 = closed loop
 */
public record Timing(Optional<Duration> warmup, Duration measured, double rate) {}
