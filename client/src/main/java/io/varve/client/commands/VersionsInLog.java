package io.varve.client.commands;

import java.util.AbstractMap;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A result's versions with the name of their log, for which the released record has no place. */
final class VersionsInLog extends AbstractMap<String, Long> {
  final String log;
  private final Map<String, Long> versions;

  /** The versions must be unmodifiable. */
  VersionsInLog(String log, Map<String, Long> versions) {
    this.log = log;
    this.versions = versions;
  }

  @Override
  public Set<Entry<String, Long>> entrySet() {
    return versions.entrySet();
  }

  @Override
  public @Nullable Long get(Object source) {
    return versions.get(source);
  }
}
