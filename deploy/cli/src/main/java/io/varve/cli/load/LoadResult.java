package io.varve.cli.load;

import java.util.List;
import java.util.Optional;

/**
 * What a run of a load gave.
 *
 * @param operations what the load did
 * @param deliveries events that arrived at those who follow; empty if the load has no such part
 * @param warmUp each second of a warm-up whose end was detected; none of one with a given length
 */
public record LoadResult(
    Measurement operations, Optional<Measurement> deliveries, List<Measurement> warmUp) {
  /** Failed operations, and deliveries that failed or came out of order. */
  public long errors() {
    return operations.errors() + deliveries.map(Measurement::errors).orElse(0L);
  }
}
