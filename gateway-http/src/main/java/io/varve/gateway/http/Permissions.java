package io.varve.gateway.http;

import java.util.List;

/**
 * A caller's permissions. System sources cannot be appended to, and reading them requires read
 * access to every source. Immutable.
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

  /** The event types that may be appended to the permitted sources, as an {@link AllowList}. */
  List<String> appendTypes();

  /** The names of the tags and labels that those events may have, as an {@link AllowList}. */
  List<String> appendTags();

  /** Whether a client may write intents. */
  boolean mayIntend(String clientId);

  /** The prefixes of the sources that may be read, without shares; {@code *} = all. */
  List<String> read();

  /** The prefixes of the sources that may be appended to, without shares. */
  List<String> append();

  /** The shares of the caller's user and client in the request's log. */
  default List<HeldShares> shares() {
    return List.of();
  }

  /** A text that changes with the granted prefixes and the shares. */
  default String tag() {
    return HeldShares.digest(
        List.of(read(), append(), shares().stream().map(HeldShares::digest).toList()));
  }

  /** Whether these permissions apply to the log. */
  boolean mayUse(String log);

  /** The names and prefixes of the permitted logs; an empty string means all. */
  List<String> usableLogs();
}
