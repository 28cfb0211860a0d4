package io.varve.client;

import java.util.List;

/**
 * Lets events of one log expire. A scope does not see what has expired, so no rule may cover events
 * that an invariant rests on. Thread-safe; every call waits, may be repeated, and fails with a
 * {@link VarveException}. It needs format level 4, and the right {@code rules}.
 */
public interface Rules {
  /** By prefix. */
  List<Rule> list();

  /** Sets a rule in place of the one with its prefix. A log has at most 256. */
  void set(Rule rule);

  /**
   * How many events under its prefix would expire now if a rule were set. Must be counted within
   * the client's deadline.
   */
  long preview(Rule rule);

  /** Removes the rule with a prefix, if there is one. */
  void remove(String prefix);

  /**
   * How many events under a prefix would expire now without its rule, by one with a shorter prefix.
   */
  long previewRemove(String prefix);

  /** Removes a source's events up to a version, inclusive, whatever their age; returns how many. */
  long trim(String source, long upToVersion);

  /** How many {@link #trim} would remove. */
  long previewTrim(String source, long upToVersion);
}
