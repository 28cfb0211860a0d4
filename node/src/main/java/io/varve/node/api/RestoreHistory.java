package io.varve.node.api;

import com.google.protobuf.ByteString;
import io.varve.node.records.RestoreRecords;
import io.varve.node.records.RestoreRecords.Restored;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.statemachine.LogReader;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Determines whether an append sent under a log's identity before a restore is in the restored log.
 * Thread-safe.
 */
final class RestoreHistory {

  private static final int UUID_BYTES = 16;

  private final LogReader reader;

  /** Cached permanently, because a log is restored before any node serves it. */
  private volatile Optional<Past> past = Optional.empty();

  /**
   * The log's restore history.
   *
   * @param identities the log's earlier identities
   * @param appendIdsAfter append ids at or below this position are no longer known
   */
  private record Past(Set<UUID> identities, long appendIdsAfter) {
    static final Past UNKNOWN = new Past(Set.of(), 0);
  }

  RestoreHistory(LogReader reader) {
    this.reader = reader;
  }

  private Past past() {
    if (past.isEmpty() && !reader.logIdentity().isEmpty()) {
      List<Restored> restores = RestoreRecords.read(reader);
      past =
          Optional.of(
              new Past(
                  restores.stream().map(Restored::logIdentity).collect(Collectors.toSet()),
                  restores.stream().mapToLong(Restored::appendIdsAfter).max().orElse(0)));
    }
    return past.orElse(Past.UNKNOWN);
  }

  /** Whether the log once had this identity and contains the append. */
  boolean has(ByteString formerIdentity, AppendId id) {
    return uuid(formerIdentity).filter(past().identities()::contains).isPresent()
        && isRemembered(id);
  }

  /**
   * Returns an error if it is unknown whether an append committed. A point-in-time restore leaves a
   * shorter deduplication window than the head implies.
   */
  Optional<Error> checkMemory(AppendId id, String field) {
    long known = id.getKnownPosition();
    long from = past().appendIdsAfter();
    if (known < 0 || known >= from || isRemembered(id)) {
      return Optional.empty();
    }
    return Optional.of(
        Errors.of(
            ErrorCode.ERROR_CODE_FATE_UNKNOWN,
            field + ".known_position",
            "known_position is "
                + known
                + ", but the log was restored, and append ids are remembered only from "
                + from
                + " on: an earlier attempt may have been committed"));
  }

  private boolean isRemembered(AppendId id) {
    return uuid(id.getId()).flatMap(reader::append).isPresent();
  }

  private static Optional<UUID> uuid(ByteString bytes) {
    if (bytes.size() != UUID_BYTES) {
      return Optional.empty();
    }
    ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
    return Optional.of(new UUID(buffer.getLong(), buffer.getLong()));
  }
}
