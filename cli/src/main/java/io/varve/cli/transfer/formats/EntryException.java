package io.varve.cli.transfer.formats;

/** One entry is invalid; later ones may be valid. The message omits the location. */
public final class EntryException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean ambiguous;

  public EntryException(String message) {
    this(message, false);
  }

  private EntryException(String message, boolean ambiguous) {
    super(message);
    this.ambiguous = ambiguous;
  }

  /** Reports an entry that needs a flag to be interpreted. */
  static EntryException ambiguous(String message) {
    return new EntryException(message, true);
  }

  /** Whether a flag is missing, so that the entry must not be skipped as invalid. */
  public boolean isAmbiguous() {
    return ambiguous;
  }

  /** Quotes and truncates input for a message. */
  static String quote(String text) {
    return "'" + (text.length() > 80 ? text.substring(0, 80) + "…" : text) + "'";
  }
}
