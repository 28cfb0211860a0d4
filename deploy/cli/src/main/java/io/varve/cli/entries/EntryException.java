package io.varve.cli.entries;

/** One entry is no event; those behind it may be. The message says why, without the place. */
public final class EntryException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  EntryException(String message) {
    super(message);
  }
}
