package io.varve.cli.entries;

/** One entry is no event; those behind it may be. The message says why, without the place. */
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

  /** The entry may well be an event, once a flag says how it is meant. */
  static EntryException ambiguous(String message) {
    return new EntryException(message, true);
  }

  /** Whether a flag is missing, so that the entry must not be passed over as invalid. */
  public boolean isAmbiguous() {
    return ambiguous;
  }

  /** A file's text in a message: in quotes, and short. */
  static String quote(String text) {
    return "'" + (text.length() > 80 ? text.substring(0, 80) + "…" : text) + "'";
  }
}
