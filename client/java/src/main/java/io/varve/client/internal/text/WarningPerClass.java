package io.varve.client.internal.text;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * A {@linkplain Warnings warning} about an application's class, given once for each. Thread-safe.
 */
public final class WarningPerClass {
  private final Logger log;
  private final String pattern;
  private final Set<String> warned = ConcurrentHashMap.newKeySet();

  /** The pattern's first placeholder is the name of the class. */
  public WarningPerClass(Logger log, String pattern) {
    this.log = log;
    this.pattern = pattern;
  }

  public void warn(Class<?> type, Object... arguments) {
    if (warned.add(type.getName())) {
      Warnings.warn(
          log, pattern, Stream.concat(Stream.of(type.getName()), Stream.of(arguments)).toArray());
    }
  }
}
