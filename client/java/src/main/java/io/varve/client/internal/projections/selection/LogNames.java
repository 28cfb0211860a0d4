package io.varve.client.internal.projections.selection;

import java.nio.charset.StandardCharsets;
import java.util.UUID;

/** Names the checkpoints of a read model that runs on a prefix of logs. */
public final class LogNames {
  private LogNames() {}

  /** What the names of all of a read model's checkpoints per log begin with. */
  public static String startOf(String readModel) {
    return readModel + ".logs.";
  }

  /** What stands for a log's name that is too long: the prefix and 36 more characters. */
  public static String abbreviate(String prefix, String log) {
    return prefix + UUID.nameUUIDFromBytes(log.getBytes(StandardCharsets.UTF_8));
  }
}
