package io.varve.cli.bench.load;

import java.util.List;
import java.util.Optional;

/**
 * The result of one benchmark run.
 *
 * @param operations statistics of the operations
 * @param deliveries statistics of deliveries to subscribers, if measured
 * @param warmUp one measurement per second of an automatic warm-up; empty for a fixed one
 */
public record LoadResult(
    Measurement operations, Optional<Measurement> deliveries, List<Measurement> warmUp) {
  /** Failed operations, and deliveries that failed or came out of order. */
  public long errors() {
    return operations.errors() + deliveries.map(Measurement::errors).orElse(0L);
  }
}
