package io.varve.node.read;

import com.google.protobuf.ByteString;
import io.varve.node.records.RestoreRecords;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Outcomes;
import io.varve.node.wire.Timestamps;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.GetAppendResponse;
import io.varve.proto.v1.GetChainHashResponse;
import io.varve.proto.v1.GetHeadResponse;
import io.varve.proto.v1.GetOriginRequest;
import io.varve.proto.v1.GetOriginResponse;
import io.varve.proto.v1.GetPositionRequest;
import io.varve.proto.v1.GetPositionResponse;
import io.varve.proto.v1.GetSourceResponse;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.SourcePage.ListedSource;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.TrailingVoids;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Serves point lookups from local state. Each response names a head at which it is valid, although
 * the state may change between the reads that build it.
 */
final class PointReads {

  private static final int UUID_BYTES = 16;

  private final LogReader reader;
  private final Supplier<ByteString> logIdentity;

  PointReads(LogReader reader, Supplier<ByteString> logIdentity) {
    this.reader = reader;
    this.logIdentity = logIdentity;
  }

  GetHeadResponse head() {
    // Read first, so that it is not above the head.
    long newestExpired = reader.gone().newestExpired();
    long head = reader.head();
    GetHeadResponse.Builder response =
        GetHeadResponse.newBuilder()
            .setLogIdentity(logIdentity.get())
            .setHead(head)
            .setNewestExpired(newestExpired);
    if (head > 0) {
      long recorded = reader.recordedMicros();
      if (reader.head() != head && reader.event(head) instanceof StoredEvent newest) {
        // The time belongs to a newer head: take it from the event itself.
        recorded = newest.recordedMicros();
      }
      response.setRecorded(Timestamps.ofMicros(recorded));
    }
    return response.build();
  }

  GetSourceResponse source(String source) {
    long head = reader.head();
    ListedSource newest = reader.newest(source);
    // A version newer than the head read above is valid at its own event's position.
    return GetSourceResponse.newBuilder()
        .setLogIdentity(logIdentity.get())
        .setHead(Math.max(head, newest.lastPosition()))
        .setVersion(newest.version())
        .setLastPosition(newest.lastPosition())
        .setExpiredUpToVersion(Math.min(newest.version(), reader.expiredUpToVersion(source)))
        .build();
  }

  GetAppendResponse append(AppendId appendId) {
    long head = reader.head();
    Optional<AppendOutcome.Appended> appended = reader.append(uuid(appendId.getId()));
    if (appended.isPresent()) {
      return response(Math.max(head, appended.get().lastPosition()))
          .setAppended(Outcomes.message(appended.get()))
          .build();
    }
    checkKnownPosition(appendId.getKnownPosition(), reader.head());
    // The lookup saw a state at least as new as the head read first.
    return response(head).build();
  }

  GetPositionResponse position(GetPositionRequest request) {
    long head = reader.head();
    long position = reader.positionAt(Timestamps.toMicros(request.getRecorded()));
    return GetPositionResponse.newBuilder()
        .setLogIdentity(logIdentity.get())
        .setHead(Math.max(head, position))
        .setPosition(position)
        .build();
  }

  /** Rejects a missing or invalid timestamp. */
  static void check(GetPositionRequest request) {
    if (!request.hasRecorded()) {
      throw new ErrorException(Errors.invalid("recorded", "recorded is required"));
    }
    if (!Timestamps.isValid(request.getRecorded())) {
      throw new ErrorException(
          Errors.invalid(
              "recorded",
              "recorded has "
                  + request.getRecorded().getSeconds()
                  + " seconds and "
                  + request.getRecorded().getNanos()
                  + " nanos; a time must be in the years 1 to 9999 and have 0 to 999999999 nanos"));
    }
  }

  static void check(GetOriginRequest request) {
    int bytes = request.getFormerLogIdentity().size();
    if (bytes != 0 && bytes != UUID_BYTES) {
      throw new ErrorException(
          Errors.invalid(
              "former_log_identity",
              "former_log_identity has " + bytes + " bytes; a UUID has " + UUID_BYTES));
    }
  }

  GetOriginResponse origin(GetOriginRequest request) {
    long head = reader.head();
    GetOriginResponse.Builder response = GetOriginResponse.newBuilder();
    ByteString former = request.getFormerLogIdentity();
    TrailingVoids voids = reader.trailingVoids(request.getClientId(), request.getBufferId());
    if (!former.isEmpty() && !former.equals(logIdentity.get())) {
      RestoreRecords.of(reader, uuid(former))
          .filter(restore -> restore.isCut() || voids.endInCut())
          .ifPresent(restore ->
              response
                  .setCutAfter(voids.after())
                  .setCutPosition(restore.lastPosition())
                  .addAllCutVoids(voids.others()));
    }
    return response
        .setLogIdentity(logIdentity.get())
        .setLastSequence(reader.lastSequence(request.getClientId(), request.getBufferId()))
        .setLostEvents(voids.lost())
        // Reread the head, to cover a sequence number that committed meanwhile.
        .setHead(Math.max(head, reader.head()))
        .build();
  }

  /** The chain hash at a position that is applied here; 0 = at the head. */
  GetChainHashResponse chainHash(long position, String nodeId) {
    long at = position == 0 ? reader.head() : position;
    ByteString hash =
        reader
            .chainHash(at)
            .orElseThrow(() ->
                new ErrorException(
                    Errors.of(
                        ErrorCode.ERROR_CODE_OUT_OF_RANGE,
                        "position",
                        "position " + at + " has expired, and its chain hash with it")));
    RemovalTotals gone = reader.gone();
    return GetChainHashResponse.newBuilder()
        .setLogIdentity(logIdentity.get())
        .setPosition(at)
        .setChainHash(hash)
        .setUnbrokenFrom(gone.unbrokenFrom() == 1 ? 0 : gone.unbrokenFrom())
        .setExpired(gone.expired())
        .setErased(gone.erased())
        .setNodeId(nodeId)
        .build();
  }

  /** Refuses an append id that cannot be looked up. */
  static void check(AppendId appendId) {
    int bytes = appendId.getId().size();
    if (bytes != UUID_BYTES) {
      throw new ErrorException(
          Errors.invalid(
              "append_id.id", "append_id.id has " + bytes + " bytes; a UUID has " + UUID_BYTES));
    }
    if (!appendId.hasKnownPosition()) {
      throw new ErrorException(
          Errors.invalid(
              "append_id.known_position",
              "append_id.known_position is required: the value the append was sent with"));
    }
    Positions.checked(appendId.getKnownPosition(), "append_id.known_position");
  }

  private void checkKnownPosition(long known, long head) {
    if (known > head) {
      throw new ErrorException(
          Errors.of(
              ErrorCode.ERROR_CODE_OUT_OF_RANGE,
              "append_id.known_position",
              "append_id.known_position is " + known + ", above the head " + head));
    }
    long window = reader.dedupWindow();
    if (known < head - window) {
      throw new ErrorException(
          Errors.of(
              ErrorCode.ERROR_CODE_FATE_UNKNOWN,
              "append_id.known_position",
              "append_id.known_position is "
                  + known
                  + "; ids are remembered for "
                  + window
                  + " positions, and the head is "
                  + head));
    }
  }

  private GetAppendResponse.Builder response(long head) {
    return GetAppendResponse.newBuilder().setLogIdentity(logIdentity.get()).setHead(head);
  }

  private static UUID uuid(ByteString id) {
    ByteBuffer bytes = id.asReadOnlyByteBuffer();
    return new UUID(bytes.getLong(), bytes.getLong());
  }
}
