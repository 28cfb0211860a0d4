package io.varve.sources;

import java.util.List;
import java.util.regex.Pattern;

/**
 * Validates log names and matches them against the names and prefixes in rights and configuration.
 */
public final class LogNames {
  /** The log that every cluster has. An empty name in a request also selects it. */
  public static final String DEFAULT = "default";

  /** The system log that stores consumer groups. Clients cannot access it. */
  public static final String GROUPS = "_groups";

  /** Describes valid names in error messages. */
  public static final String RULE = "1 to 128 characters of A-Za-z0-9._-";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,128}");

  private LogNames() {}

  public static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  /** Whether a name is reserved for system logs. */
  public static boolean isSystem(String name) {
    return name.startsWith("_");
  }

  public static boolean isDefault(String name) {
    return name.isEmpty() || name.equals(DEFAULT);
  }

  /** The name of the log that a request, command or stored key selects. */
  public static String decode(String name) {
    return name.isEmpty() ? DEFAULT : name;
  }

  /** A name as commands and stored keys spell it: empty for the default log. */
  public static String encode(String name) {
    return name.equals(DEFAULT) ? "" : name;
  }

  /** Whether an entry is a prefix rather than an exact name. The empty prefix matches all logs. */
  public static boolean isPrefix(String named) {
    return named.isEmpty() || ".-_".indexOf(named.charAt(named.length() - 1)) >= 0;
  }

  /** Whether any entry matches the log; an empty log name means the default log. */
  public static boolean include(List<String> named, String log) {
    String wanted = decode(log);
    for (String one : named) {
      if (isPrefix(one) ? wanted.startsWith(one) : wanted.equals(one)) {
        return true;
      }
    }
    return false;
  }

  /** Whether the entries match some log with this prefix. */
  public static boolean overlap(List<String> named, String prefix) {
    return covers(named, prefix) || named.stream().anyMatch(one -> one.startsWith(prefix));
  }

  /** Whether the entries match every log with this prefix. */
  public static boolean covers(List<String> named, String prefix) {
    return named.stream().anyMatch(one -> isPrefix(one) && prefix.startsWith(one));
  }

  /**
   * The error message for a log that never existed, was dropped or is inaccessible; identical in
   * all cases.
   */
  public static String notFound(String name) {
    return "there is no log named \"" + (isName(name) ? name : "…") + "\"";
  }

  /** The error message for a log that another cluster serves now. */
  public static String moved(String name, String cluster) {
    return "the log \""
        + name
        + "\" has moved to the cluster "
        + cluster
        + ": connect to that cluster";
  }

  /** The error message for a change to a log that is being copied to another cluster. */
  public static String sealed(String name) {
    return "the log \""
        + name
        + "\" is being moved to another cluster and is read-only until the move completes";
  }
}
