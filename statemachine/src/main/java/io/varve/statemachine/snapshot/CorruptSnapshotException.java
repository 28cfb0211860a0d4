package io.varve.statemachine.snapshot;

import io.varve.statemachine.CorruptStoreException;

/** A snapshot's files do not match their checksums. */
public final class CorruptSnapshotException extends CorruptStoreException {
  private static final long serialVersionUID = 1L;

  public CorruptSnapshotException(String message) {
    super(message);
  }
}
