package io.varve.node.security;

import java.util.Locale;
import java.util.stream.Stream;

/** What an access token allows. */
public enum Right {
  /** Read and subscribe to events. */
  READ,
  /** Append events. */
  APPEND,
  /** Read, append, consume, set origins, and write the records of gateway clients. */
  GATEWAY,
  /** Copy the store and read system sources. Older releases reject a token with this right. */
  BACKUP,
  /** Create the token's logs. */
  CREATE_LOGS,
  /** Drop the token's logs. */
  DROP_LOGS,
  /** Erase events in the token's logs, and request a purge from disk. */
  ERASE,
  /** Set retention rules, trim sources and pause timers in the token's logs. */
  RULES,
  /** Receive and answer group deliveries, which reveals their events; view group status. */
  CONSUME,
  /** Create, change, delete and view the groups of the token's logs. */
  GROUPS,
  /** Register schemas and set schema modes for the token's logs. */
  SCHEMAS,
  /** Give, withdraw and list shares, under the token's prefixes if it has any. */
  SHARE,
  /** Create, drop and list the field indexes of the token's logs. */
  INDEXES,

  /** All rights, plus managing tokens and members. */
  ADMINISTER;

  /** Returns the name used in flags, events and messages. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * Parses the name of a right.
   *
   * @throws IllegalArgumentException if it is unknown
   */
  public static Right of(String word) {
    return Stream.of(values())
        .filter(right -> right.word().equals(word))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                "'"
                    + word
                    + "' is not one of the rights read, append, gateway, backup,"
                    + " create-logs, drop-logs, erase, rules, consume, groups, schemas,"
                    + " share, indexes, administer"));
  }

  boolean includes(Right other) {
    return this == other
        || this == ADMINISTER
        || (this == GATEWAY && (other == READ || other == APPEND || other == CONSUME));
  }
}
