package io.varve.client.aggregates;

import java.util.Objects;

/**
 * A source's state at a version.
 *
 * @param source the source
 * @param state the fold of its events up to {@code version}
 * @param version the source's version; 0 = it does not exist
 * @param position the position of the last folded event; 0 = none
 * @param <S> the state type
 */
public record AggregateState<S>(String source, S state, long version, long position) {
  public AggregateState {
    Objects.requireNonNull(source, "source");
    Objects.requireNonNull(state, "state");
  }
}
