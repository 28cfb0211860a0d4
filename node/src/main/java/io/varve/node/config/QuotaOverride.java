package io.varve.node.config;

import com.google.protobuf.ByteString;
import io.varve.node.records.RawRecord;
import io.varve.node.records.RecordJson;
import io.varve.node.records.SystemRecords;
import io.varve.node.records.SystemRecords.OnMalformed;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogReader;
import java.util.Optional;
import java.util.OptionalLong;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A per-log override of the configured quota: the newest event with the log's name as key in {@link
 * SystemSource#LIMITS}. 0 = no limit; empty = as configured.
 */
public record QuotaOverride(OptionalLong appendsPerSecond, OptionalLong bytes) {
  public static final QuotaOverride NONE =
      new QuotaOverride(OptionalLong.empty(), OptionalLong.empty());
  public static final String TYPE = "LogLimited";
  public static final int MAX_APPENDS_PER_SECOND = 10_000_000;

  private static final String APPENDS = "appendsPerSecond";
  private static final String BYTES = "bytes";

  private static final SystemRecords<QuotaOverride> QUOTAS =
      new SystemRecords<>(SystemSource.LIMITS.source(), OnMalformed.SKIP, QuotaOverride::decode);

  /** Reads a log's override from the default log. */
  public static QuotaOverride of(String log, LogReader defaultLog) {
    return QUOTAS.get(defaultLog, log).orElse(NONE);
  }

  /** Parses an event's payload. Invalid values count as unset, so they cannot stop the leader. */
  public static QuotaOverride parse(String json) {
    return QUOTAS.decode(TYPE, "", ByteString.copyFromUtf8(json)).orElse(NONE);
  }

  private static Optional<QuotaOverride> decode(RawRecord event) {
    JsonNode fields = RecordJson.read(event.data());
    return Optional.of(new QuotaOverride(number(fields.path(APPENDS)), number(fields.path(BYTES))));
  }

  private static OptionalLong number(JsonNode field) {
    return field.isNumber() && field.asLong(-1) >= 0
        ? OptionalLong.of(field.asLong())
        : OptionalLong.empty();
  }

  /** Returns the event's JSON payload. */
  public String json() {
    ObjectNode fields = RecordJson.object();
    appendsPerSecond.ifPresent(value -> fields.put(APPENDS, value));
    bytes.ifPresent(value -> fields.put(BYTES, value));
    return fields.toString();
  }
}
