package io.varve.cli.bench.load;

/**
 * Throughput and latency percentiles over one interval.
 *
 * @param operationsPerSecond successful operations per second
 * @param errors failed operations
 * @param conflicts appends whose condition failed
 */
public record Measurement(
    double operationsPerSecond,
    double eventsPerSecond,
    long p50Micros,
    long p99Micros,
    long p999Micros,
    long maxMicros,
    long errors,
    long conflicts) {}
