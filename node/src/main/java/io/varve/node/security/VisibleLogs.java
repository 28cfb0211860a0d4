package io.varve.node.security;

import io.varve.sources.LogNames;
import java.util.List;
import java.util.function.Predicate;

/**
 * The logs that a caller may use, as names and prefixes.
 *
 * @param ofToken those of the token that this node has checked
 * @param forwarded those of the original caller of a forwarded call; they can only narrow it
 */
public record VisibleLogs(List<String> ofToken, List<String> forwarded)
    implements Predicate<String> {

  @Override
  public boolean test(String log) {
    return LogNames.include(ofToken, log) && LogNames.include(forwarded, log);
  }
}
