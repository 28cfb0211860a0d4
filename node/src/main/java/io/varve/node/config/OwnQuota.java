package io.varve.node.config;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.varve.sources.OwnSource;
import io.varve.statemachine.LogReader;
import java.util.OptionalLong;

/**
 * The quota that one log has in place of the configured one: the newest event under the log's name
 * in {@link OwnSource#LIMITS}. 0 = no limit; empty = as configured.
 */
public record OwnQuota(OptionalLong appendsPerSecond, OptionalLong bytes) {
  public static final OwnQuota NONE = new OwnQuota(OptionalLong.empty(), OptionalLong.empty());
  public static final String TYPE = "LogLimited";
  public static final int MOST_APPENDS_PER_SECOND = 10_000_000;

  private static final String APPENDS = "appendsPerSecond";
  private static final String BYTES = "bytes";
  private static final ObjectMapper JSON = new ObjectMapper();

  /** That of a log, as the default log has it. */
  public static OwnQuota of(String log, LogReader defaultLog) {
    // Of all keys with this prefix, the name itself is the first.
    return defaultLog
        .latest(OwnSource.LIMITS.source(), log, "", 1, Long.MAX_VALUE)
        .events()
        .stream()
        .filter(event -> event.key().equals(log))
        .map(event -> parse(event.data().toStringUtf8()))
        .findFirst()
        .orElse(NONE);
  }

  /** Reads an event's data. What is no limit counts as not set: the leader must go on. */
  public static OwnQuota parse(String json) {
    try {
      JsonNode fields = JSON.readTree(json);
      return new OwnQuota(number(fields.path(APPENDS)), number(fields.path(BYTES)));
    } catch (JsonProcessingException e) {
      return NONE;
    }
  }

  private static OptionalLong number(JsonNode field) {
    return field.canConvertToLong() && field.asLong() >= 0
        ? OptionalLong.of(field.asLong())
        : OptionalLong.empty();
  }

  /** The event's data. */
  public String json() {
    ObjectNode fields = JSON.createObjectNode();
    appendsPerSecond.ifPresent(value -> fields.put(APPENDS, value));
    bytes.ifPresent(value -> fields.put(BYTES, value));
    return fields.toString();
  }
}
