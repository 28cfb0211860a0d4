package io.varve.gateway.identity;

import io.varve.sources.LogNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Templates for the logs that a login may use: names and prefixes as in {@link Grants}, or names
 * ending in a claim, such as {@code tenant-{claim:org}}. A claim needs a fixed prefix, so it cannot
 * select {@code default} or a system log.
 *
 * @param templates the templates; if empty, the gateway's main log
 */
public record ClaimLogs(List<String> templates) {
  private static final Pattern WITH_CLAIM =
      Pattern.compile("[A-Za-z0-9.-][\\w.-]*?(?<=[._-])\\{(sub|claim:[^{}]+)}");

  /** The separator that {@link ClaimPrefixes} requires after a claim; illegal in log names. */
  private static final String END = "/";

  public ClaimLogs {
    templates = List.copyOf(templates);
    for (String template : templates) {
      if (!LogNames.isName(template) && !WITH_CLAIM.matcher(template).matches()) {
        throw new IllegalArgumentException(
            "'"
                + template
                + "' is not a log name, a prefix, or a prefix ending in '.', '-' or '_' followed"
                + " by {sub} or {claim:NAME}, as in tenant-{claim:org}");
      }
    }
  }

  /** Returns a template as a prefix that covers {@code NAME/} for each of its logs. */
  static String asPrefix(String template) {
    return LogNames.isName(template) && LogNames.isPrefix(template) ? template : template + END;
  }

  /**
   * Applies grants to the logs that the claims select. Grants nothing if they select none.
   *
   * @param ungranted receives the reason for each claim or value that selects no log
   */
  Grants choose(Grants grants, Map<String, Object> claims, Consumer<String> ungranted) {
    List<String> logs = new ArrayList<>();
    for (String template : templates) {
      if (LogNames.isName(template)) {
        logs.add(template);
        continue;
      }
      for (String filled : new ClaimPrefixes(List.of(template + END)).of(claims, ungranted)) {
        String name = filled.substring(0, filled.length() - END.length());
        // Reject a prefix, which would also cover other tenants' logs.
        if (LogNames.isName(name) && !LogNames.isPrefix(name)) {
          logs.add(name);
        } else {
          ungranted.accept(
              template
                  + " does not expand to a valid log name: "
                  + LogNames.RULE
                  + ", ending in a letter or digit");
        }
      }
    }
    return logs.isEmpty() && !templates.isEmpty()
        ? new Grants(List.of(), List.of())
        : grants.in(logs);
  }
}
