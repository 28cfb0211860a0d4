package io.varve.gateway.web;

import java.util.List;

/**
 * What a caller may do. Nobody may append to the sources that are Varve's own, and only who may
 * read every source may read those. Immutable.
 */
public interface Permissions {

  /** Whether a source may be read. */
  boolean mayRead(String source);

  /** Whether every source whose name has a prefix may be read. */
  boolean mayReadPrefix(String prefix);

  /** Whether every source may be read: the whole log. */
  boolean mayReadEverything();

  /** Whether a source may be appended to. */
  boolean mayAppend(String source);

  /** Whether events of a type may be appended, where the source may. */
  boolean mayAppendType(String type);

  /** Whether a client may write intents. */
  boolean mayIntend(String clientId);

  /** The prefixes of the sources that may be read; {@code *} = all. */
  List<String> read();

  /** Those of the sources that may be appended to. */
  List<String> append();

  /** Whether the other grants are for a log. */
  boolean mayUse(String log);

  /** The names and prefixes of those logs; the empty text = all. */
  List<String> usableLogs();
}
