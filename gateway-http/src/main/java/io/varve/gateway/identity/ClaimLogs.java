package io.varve.gateway.identity;

import io.varve.sources.LogNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * The logs of a login: names and prefixes as {@link Grants} has them, and names that end in a
 * claim, such as {@code tenant-{claim:org}}. A fixed prefix stands before a claim, so no claim can
 * choose {@code default} or a log of Varve's own.
 *
 * @param templates none = the gateway's own log
 */
public record ClaimLogs(List<String> templates) {
  private static final Pattern WITH_CLAIM =
      Pattern.compile("[A-Za-z0-9.-][\\w.-]*?(?<=[._-])\\{(sub|claim:[^{}]+)}");

  /** No name has it, so it can end a claim for {@link ClaimPrefixes}. */
  private static final String END = "/";

  public ClaimLogs {
    templates = List.copyOf(templates);
    for (String template : templates) {
      if (!LogNames.isName(template) && !WITH_CLAIM.matcher(template).matches()) {
        throw new IllegalArgumentException(
            "'"
                + template
                + "' is no log's name or prefix, nor a prefix that ends in '.', '-' or '_' before {sub} or {claim:NAME}, as in tenant-{claim:org}");
      }
    }
  }

  /**
   * Grants in the logs of one login; none at all if its claims choose no log.
   *
   * @param ungranted is told why a claim, or one of its values, gives none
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
        // As a prefix it would be for the logs of other tenants too.
        if (LogNames.isName(name) && !LogNames.isPrefix(name)) {
          logs.add(name);
        } else {
          ungranted.accept(
              template
                  + " gives no log's name: "
                  + LogNames.RULE
                  + ", with a letter or digit at the end");
        }
      }
    }
    return logs.isEmpty() && !templates.isEmpty()
        ? new Grants(List.of(), List.of())
        : grants.in(logs);
  }
}
