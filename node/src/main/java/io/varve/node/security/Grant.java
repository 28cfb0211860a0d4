package io.varve.node.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.sources.LogNames;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The permissions of a token.
 *
 * @param name the token's name
 * @param rights at least one
 * @param prefixes up to 64 source prefixes that the rights apply to; empty = all sources
 * @param logs up to 64 logs that the rights apply to: names, or prefixes that end in {@code .},
 *     {@code -} or {@code _}. Empty = the default log, or all logs for an administrator
 */
public record Grant(String name, Set<Right> rights, List<String> prefixes, List<String> logs) {
  /** The {@link #visibleLogs} value that matches every log. */
  public static final List<String> EVERY_LOG = List.of("");

  /** The grant of a caller with a node certificate. */
  public static final Grant NODE = new Grant("(node)", Set.of(Right.ADMINISTER), List.of());

  static final Grant CONFIGURED_ADMINISTRATOR =
      new Grant("(administrator)", Set.of(Right.ADMINISTER), List.of());
  static final Grant CONFIGURED_GATEWAY = new Grant("(gateway)", Set.of(Right.GATEWAY), List.of());
  static final Grant CONFIGURED_BACKUP = new Grant("(backup)", Set.of(Right.BACKUP), List.of());

  private static final int MAX_PREFIXES = 64;
  private static final int MAX_PREFIX_BYTES = 512;

  public Grant {
    rights = Set.copyOf(rights);
    prefixes = List.copyOf(prefixes);
    logs = List.copyOf(logs);
    if (logs.size() > MAX_PREFIXES || !logs.stream().allMatch(LogNames::isName)) {
      throw new IllegalArgumentException(
          "a token can name at most "
              + MAX_PREFIXES
              + " logs, each with "
              + LogNames.RULE
              + "; a name that ends in '.', '-' or '_' is a prefix");
    }
    if (!logs.isEmpty() && (rights.contains(Right.ADMINISTER) || rights.contains(Right.BACKUP))) {
      throw new IllegalArgumentException(
          "the rights backup and administer apply to all logs, and take no log names");
    }
    if (logs.isEmpty()
        && (rights.contains(Right.CREATE_LOGS) || rights.contains(Right.DROP_LOGS))) {
      throw new IllegalArgumentException(
          "the rights create-logs and drop-logs require log names or prefixes");
    }
    if (rights.isEmpty()) {
      throw new IllegalArgumentException("a token needs at least one right");
    }
    if (prefixes.size() > MAX_PREFIXES) {
      throw new IllegalArgumentException(
          "a token can have at most " + MAX_PREFIXES + " prefixes, not " + prefixes.size());
    }
    if (!prefixes.isEmpty() && rights.stream().anyMatch(right -> right.includes(Right.GATEWAY))) {
      throw new IllegalArgumentException("the rights gateway and administer take no prefixes");
    }
    if (!prefixes.isEmpty()
        && Stream.of(
                Right.ERASE, Right.RULES, Right.CONSUME, Right.GROUPS, Right.SCHEMAS, Right.INDEXES)
            .anyMatch(rights::contains)) {
      throw new IllegalArgumentException(
          "the rights erase, rules, consume, groups, schemas and indexes are for whole logs, and take no prefixes");
    }
    if (!prefixes.isEmpty() && rights.contains(Right.BACKUP)) {
      throw new IllegalArgumentException(
          "the right backup takes no prefixes: a backup has all sources");
    }
    for (String prefix : prefixes) {
      if (prefix.isEmpty()
          || prefix.endsWith("*")
          || prefix.getBytes(UTF_8).length > MAX_PREFIX_BYTES) {
        throw new IllegalArgumentException(
            "a source prefix must have 1 to "
                + MAX_PREFIX_BYTES
                + " bytes and must not end in '*': '"
                + prefix
                + "'");
      }
    }
  }

  /** Creates a grant that names no logs. */
  public Grant(String name, Set<Right> rights, List<String> prefixes) {
    this(name, rights, prefixes, List.of());
  }

  /** Returns the names and prefixes of the logs that the token can see. */
  public List<String> visibleLogs() {
    if (rights.contains(Right.ADMINISTER)) {
      return EVERY_LOG;
    }
    return logs.isEmpty() ? List.of(LogNames.DEFAULT) : logs;
  }

  /** Whether the rights apply to a log; "" = the default log. */
  public boolean mayUse(String log) {
    return LogNames.include(visibleLogs(), log);
  }

  /** Whether a right is granted, directly or by implication. */
  public boolean has(Right wanted) {
    for (Right right : rights) {
      if (right.includes(wanted)) {
        return true;
      }
    }
    return false;
  }

  /** Whether the rights apply to all sources with this prefix; "" = all sources. */
  boolean covers(String source) {
    for (String prefix : prefixes) {
      if (source.startsWith(prefix)) {
        return true;
      }
    }
    return prefixes.isEmpty();
  }
}
