package io.varve.sources;

import java.util.List;
import java.util.regex.Pattern;

/** How logs are named, and how rights and configurations name several. */
public final class LogNames {
  /** The log that every cluster has. Requests name it by the empty text too. */
  public static final String DEFAULT = "default";

  /** The log in which the cluster keeps its consumer groups. No call reaches it. */
  public static final String GROUPS = "_groups";

  /** For people. */
  public static final String RULE = "1 to 128 characters of A-Za-z0-9._-";

  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9._-]{1,128}");

  private LogNames() {}

  public static boolean isName(String name) {
    return NAME.matcher(name).matches();
  }

  /** Whether a name is reserved for logs of Varve's own. */
  public static boolean isOwn(String name) {
    return name.startsWith("_");
  }

  public static boolean isDefault(String name) {
    return name.isEmpty() || name.equals(DEFAULT);
  }

  /** Whether a right that names this is for all logs that begin with it; empty = all logs. */
  public static boolean isPrefix(String named) {
    return named.isEmpty() || ".-_".indexOf(named.charAt(named.length() - 1)) >= 0;
  }

  /** Whether names and prefixes include a log; empty = the default one. */
  public static boolean include(List<String> named, String log) {
    String wanted = log.isEmpty() ? DEFAULT : log;
    for (String one : named) {
      if (isPrefix(one) ? wanted.startsWith(one) : wanted.equals(one)) {
        return true;
      }
    }
    return false;
  }

  /** Whether names and prefixes include some log that begins with a prefix. */
  public static boolean overlap(List<String> named, String prefix) {
    return covers(named, prefix) || named.stream().anyMatch(one -> one.startsWith(prefix));
  }

  /** Whether they include every log that does. */
  public static boolean covers(List<String> named, String prefix) {
    return named.stream().anyMatch(one -> isPrefix(one) && prefix.startsWith(one));
  }

  /** The one answer for a log that never was, was dropped, or is not the caller's. */
  public static String notFound(String name) {
    return "there is no log named \"" + (isName(name) ? name : "…") + "\"";
  }
}
