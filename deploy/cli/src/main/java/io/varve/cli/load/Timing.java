package io.varve.cli.load;

import java.time.Duration;
import java.util.Optional;

/**
 * When a load issues its operations, and when it is measured.
 *
 * @param warmup how long it runs before that; empty = until it no longer gets faster
 * @param measured how long it is measured
 * @param rate operations a second, each timed from when it was due; 0 = each slot issues its next
 *     one as soon as its last is answered
 */
public record Timing(Optional<Duration> warmup, Duration measured, double rate) {}
