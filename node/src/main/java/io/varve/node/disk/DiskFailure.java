package io.varve.node.disk;

/**
 * A disk failure.
 *
 * @param what describes the failed operation
 */
public record DiskFailure(String what, Throwable cause) {

  /** A human-readable description, with the root cause. */
  public String text() {
    Throwable root = cause;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return what + ": " + (root.getMessage() == null ? root.toString() : root.getMessage());
  }
}
