package io.varve.client.localfirst;

import java.util.Objects;

/**
 * A snapshot of a source's local state.
 *
 * @param <S> the state type
 * @param state the pulled state, overlaid with local events not yet pulled back from the log
 * @param pending the number of local events of this source that have not committed
 * @param position the log position up to which the pulled state is complete
 * @param caughtUp whether that position was the last head reported to this process
 */
public record LocalView<S>(S state, int pending, long position, boolean caughtUp) {
  public LocalView {
    Objects.requireNonNull(state, "state");
  }
}
