package io.varve.statemachine;

/**
 * Data on this node's disk is corrupt or unreadable: a flipped bit, a bad sector, a truncated file.
 * Other replicas are unaffected, so they can supply a fresh copy.
 *
 * <p>Inconsistent rows with valid checksums are a plain {@link StoreException} instead: they
 * indicate a bug, which affects every replica.
 */
public class CorruptStoreException extends StoreException {
  private static final long serialVersionUID = 1L;

  public CorruptStoreException(String message) {
    super(message);
  }

  public CorruptStoreException(String message, Throwable cause) {
    super(message, cause);
  }
}
