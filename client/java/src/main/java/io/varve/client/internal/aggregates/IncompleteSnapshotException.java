package io.varve.client.internal.aggregates;

import io.varve.client.aggregates.Snapshot;
import java.io.IOException;
import java.util.Set;

/** A snapshot lacks fields that its state's class has. */
public final class IncompleteSnapshotException extends IOException {
  private static final long serialVersionUID = 1L;

  private final transient Snapshot<?> snapshot;

  public IncompleteSnapshotException(Snapshot<?> snapshot, Set<String> fields) {
    super(
        "the snapshot lacks the fields " + fields + " of " + snapshot.state().getClass().getName());
    this.snapshot = snapshot;
  }

  /** The snapshot, with null or default values in those fields. */
  @SuppressWarnings("unchecked") // The caller knows the state type of the store that threw.
  <S> Snapshot<S> snapshot() {
    return (Snapshot<S>) snapshot;
  }
}
