package io.varve.node.disk;

/**
 * A disk has failed.
 *
 * @param what what could not be done
 */
public record DiskFailure(String what, Throwable cause) {

  /** For people. */
  public String text() {
    Throwable root = cause;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return what + ": " + (root.getMessage() == null ? root.toString() : root.getMessage());
  }
}
