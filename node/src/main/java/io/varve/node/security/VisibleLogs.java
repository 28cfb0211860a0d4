package io.varve.node.security;

import io.varve.sources.LogNames;
import java.util.List;
import java.util.function.Predicate;

/**
 * The logs that a caller may use, as names and prefixes.
 *
 * @param ofToken the logs of the token that this node has checked
 * @param forwarded the original caller's logs in a forwarded call; they can only narrow access
 */
public record VisibleLogs(List<String> ofToken, List<String> forwarded)
    implements Predicate<String> {

  @Override
  public boolean test(String log) {
    return LogNames.include(ofToken, log) && LogNames.include(forwarded, log);
  }

  /** Whether the caller may use all logs with a prefix. */
  public boolean covers(String prefix) {
    return LogNames.covers(ofToken, prefix) && LogNames.covers(forwarded, prefix);
  }
}
