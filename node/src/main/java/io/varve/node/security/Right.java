package io.varve.node.security;

import java.util.Locale;
import java.util.stream.Stream;

/** What an access token allows. */
public enum Right {
  /** To read and follow events. */
  READ,
  /** To append events. */
  APPEND,
  /**
   * To read, to append, to consume, to set origins, and to keep the records of gateways' clients.
   */
  GATEWAY,
  /** To copy the store, and to read Varve's own sources. Released nodes refuse a token with it. */
  BACKUP,
  /** To make the logs that the token names. */
  CREATE_LOGS,
  /** To drop the logs that the token names. */
  DROP_LOGS,
  /** To erase events of the logs that the token names, and to have that leave the disks. */
  ERASE,
  /** To set the rules by which events of those logs expire, and to trim their sources. */
  RULES,
  /**
   * To take and answer the deliveries of groups, and so to read their events; to see how they
   * stand.
   */
  CONSUME,
  /**
   * To make, change and delete the groups of the logs that the token names, and to see how they
   * stand.
   */
  GROUPS,
  /** To register schemas for the logs that the token names, and to set their modes. */
  SCHEMAS,
  /** Everything: also tokens, members and backups. */
  ADMINISTER;

  /** As flags, events and messages spell it. */
  public String word() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /**
   * The right of a word.
   *
   * @throws IllegalArgumentException if there is none
   */
  public static Right of(String word) {
    return Stream.of(values())
        .filter(right -> right.word().equals(word))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "'"
                        + word
                        + "' is none of the rights read, append, gateway, backup, create-logs, drop-logs, erase, rules, consume, groups, schemas, administer"));
  }

  boolean includes(Right other) {
    return this == other
        || this == ADMINISTER
        || (this == GATEWAY && (other == READ || other == APPEND || other == CONSUME));
  }
}
