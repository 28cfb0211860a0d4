package io.varve.client.projections;

/**
 * A runner's current state and its counters since it started. With {@link
 * Projection.Builder#metrics}, each component is a gauge named {@code
 * varve.projection.NAME.GENERATION.COMPONENT} until the runner is closed or replaced.
 *
 * @param applied events applied and committed
 * @param retried retries of failed events
 * @param parked events parked, including the failed ones
 * @param skipped events skipped on request
 * @param fenced how often this runner was fenced from a partition
 * @param storeFailures how often a store or log failure restarted a partition from its checkpoint
 * @param parkedSources sources currently parked in this runner's partitions
 * @param blocked this runner's partitions that are blocked by a parking limit
 * @param partitions partitions that this runner owns
 * @param position the position up to which all partitions, on any runner, have applied or parked
 *     their events
 * @param head the highest log head that this runner has seen
 * @param lag {@code head - position}, regardless of the filter
 */
public record ProjectionMetrics(
    long applied,
    long retried,
    long parked,
    long skipped,
    long fenced,
    long storeFailures,
    int parkedSources,
    int blocked,
    int partitions,
    long position,
    long head,
    long lag) {}
