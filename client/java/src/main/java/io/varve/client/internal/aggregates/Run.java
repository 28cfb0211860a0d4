package io.varve.client.internal.aggregates;

import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import java.util.function.BiFunction;

/**
 * What one run of a command has decided.
 *
 * @param <R> the result that the caller gets
 */
public sealed interface Run<R> {
  /** There is nothing to append. */
  record Settled<R>(R result) implements Run<R> {}

  /**
   * An append is due.
   *
   * @param result converts the response and the attempt's number, and updates the cache
   */
  record Append<R>(AppendRequest request, BiFunction<AppendResult, Integer, R> result)
      implements Run<R> {}
}
