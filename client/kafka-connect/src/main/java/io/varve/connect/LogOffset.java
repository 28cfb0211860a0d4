package io.varve.connect;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.connect.errors.ConnectException;
import org.jspecify.annotations.Nullable;

/**
 * How far a log has been copied: Connect's source partition and source offset.
 *
 * @param position everything up to and including this position has been handled
 * @param identity the log identity to which the position belongs; empty until a log without an
 *     offset is first read
 */
record LogOffset(String log, long position, Optional<UUID> identity) {
  private static final String LOG = "log";
  private static final String POSITION = "position";
  private static final String IDENTITY = "identity";

  static Map<String, String> partitionOf(String log) {
    return Map.of(LOG, log);
  }

  /** Parses a stored offset, or one that an operator has sent. Without one, a log starts at 0. */
  static LogOffset parse(@Nullable Map<String, ?> partition, @Nullable Map<String, ?> offset) {
    if (partition == null || partition.size() != 1 || !(partition.get(LOG) instanceof String log)) {
      throw new ConnectException("a partition must be {\"log\": NAME}, not " + partition);
    }
    if (offset == null) {
      return new LogOffset(log, 0, Optional.empty());
    }
    Object position = offset.get(POSITION);
    if (!(position instanceof Long || position instanceof Integer)
        || ((Number) position).longValue() < 0
        || !Set.of(POSITION, IDENTITY).equals(offset.keySet())) {
      throw new ConnectException(
          "the offset of the log %s must have a \"position\", which is an integer from 0, and the \"identity\" that 'varve head' shows: %s"
              .formatted(log, offset));
    }
    try {
      return new LogOffset(
          log,
          ((Number) position).longValue(),
          Optional.of(UUID.fromString(String.valueOf(offset.get(IDENTITY)))));
    } catch (IllegalArgumentException e) {
      throw new ConnectException(
          "the \"identity\" in the offset of the log %s is not a UUID: %s".formatted(log, offset));
    }
  }

  LogOffset at(long newPosition) {
    return new LogOffset(log, newPosition, identity);
  }

  /** Whether the position belongs to a log with this identity. */
  boolean belongsTo(UUID logIdentity) {
    return identity.map(logIdentity::equals).orElse(true);
  }

  /** Identifies the event at this offset. Positions alone are reused after a restore. */
  String eventId() {
    return identity.orElseThrow() + ":" + position;
  }

  Map<String, String> partition() {
    return partitionOf(log);
  }

  Map<String, Object> offset() {
    return Map.of(POSITION, position, IDENTITY, identity.orElseThrow().toString());
  }
}
