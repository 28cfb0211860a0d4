package io.varve.node.api;

import com.google.protobuf.ByteString;
import io.varve.node.restore.RestoreLog;
import io.varve.node.restore.RestoreLog.Restored;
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
 * What a restored log still owes to those who appended to it under an earlier identity: whether an
 * append of theirs is in it. Thread-safe.
 */
final class Lineage {

  private static final int UUID_BYTES = 16;

  private final LogReader reader;

  /** A log is restored before any node serves it, so what is known once stays. */
  private volatile Optional<Past> past = Optional.empty();

  /**
   * What was before.
   *
   * @param identities those that the log had
   * @param appendIdsAfter the append ids of events at or below this position are not known any more
   */
  private record Past(Set<UUID> identities, long appendIdsAfter) {
    static final Past UNKNOWN = new Past(Set.of(), 0);
  }

  Lineage(LogReader reader) {
    this.reader = reader;
  }

  private Past past() {
    if (past.isEmpty() && !reader.logIdentity().isEmpty()) {
      List<Restored> restores = RestoreLog.read(reader);
      past =
          Optional.of(
              new Past(
                  restores.stream().map(Restored::logIdentity).collect(Collectors.toSet()),
                  restores.stream().mapToLong(Restored::appendIdsAfter).max().orElse(0)));
    }
    return past.orElse(Past.UNKNOWN);
  }

  /** Whether the log had this identity once, and the append of that id is in it. */
  boolean has(ByteString formerIdentity, AppendId id) {
    return uuid(formerIdentity).filter(past().identities()::contains).isPresent()
        && isRemembered(id);
  }

  /**
   * Why it cannot be told whether an append landed. A log that was taken back to an earlier
   * position remembers fewer append ids than its head says.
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
                + " on: an earlier attempt may have landed and been forgotten"));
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
