package io.varve.node.removal;

import io.varve.node.disk.NodeIdentity;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Fields;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.EraseResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.LogNames;
import io.varve.sources.OwnSource;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.expiry.Erasures;
import io.varve.statemachine.store.Erasing;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Erases, on the leader. Thread-safe; blocks its caller. */
public final class Erasure {
  private static final int MOST_REASON_BYTES = 1_000;
  private static final int MOST_NAME_BYTES = 1_000;
  private static final int IDENTITY_BYTES = 16;

  private final Leading leader;

  public Erasure(Leading leader) {
    this.leader = leader;
  }

  /** Refuses a malformed request. */
  public static void check(EraseRequest request) {
    Fields.requireAtMost("positions", request.getPositionsCount(), Erasing.MOST, "entries");
    Fields.requireAtMost("whole_sources", request.getWholeSourcesCount(), Erasing.MOST, "entries");
    Fields.requireAtMost("reason", request.getReasonBytes().size(), MOST_REASON_BYTES, "bytes");
    Fields.requireAtMost("by", request.getByBytes().size(), MOST_NAME_BYTES, "bytes");
    if (!request.getLogIdentity().isEmpty() && request.getLogIdentity().size() != IDENTITY_BYTES) {
      throw Fields.invalid(
          "log_identity",
          "has " + request.getLogIdentity().size() + " bytes; it takes none or " + IDENTITY_BYTES);
    }
    if (request.getReason().isBlank()) {
      throw Fields.invalid("reason", "is required: why the events are erased");
    }
    for (int i = 0; i < request.getWholeSourcesCount(); i++) {
      if (request.getWholeSources(i).isEmpty()
          || OwnSource.hasRecords(request.getWholeSources(i))) {
        throw Fields.invalid(
            "whole_sources[" + i + "]", "is empty or one of Varve's own, which cannot be erased");
      }
    }
  }

  public EraseResponse erase(EraseRequest request) {
    leader.requireLead();
    LogReader log = leader.log(request.getLog());

    if (!request.getLogIdentity().isEmpty()
        && !request.getLogIdentity().equals(log.logIdentity())) {
      throw new ErrorException(
          Errors.of(
              ErrorCode.ERROR_CODE_LOG_IDENTITY_MISMATCH,
              "log_identity",
              "log_identity is "
                  + NodeIdentity.uuid(request.getLogIdentity())
                  + ", not the log's: these positions are of another history"));
    }
    for (int i = 0; i < request.getPositionsCount(); i++) {
      requireErasable(log, request.getPositions(i), "positions[" + i + "]");
    }
    leader.requireLevel();
    Erasures.Plan plan = Erasures.plan(log, request.getPositionsList());
    String name = LogNames.isDefault(request.getLog()) ? LogNames.DEFAULT : request.getLog();
    Map<String, Long> expired = new TreeMap<>();
    for (String source :
        log.gone().expired() == 0 ? List.<String>of() : request.getWholeSourcesList()) {
      long newest = log.newestExpired(source);
      if (newest > 0) {
        expired.put(ErasureRecord.digest(name, source), newest);
      }
    }
    if (!request.getDryRun() && !(plan.recordedMicros().isEmpty() && expired.isEmpty())) {
      NewEvent record =
          new ErasureRecord(
                  name, false, plan.recordedMicros(), expired, log.recordedMicros(), plan.origins())
              .event();
      leader.replicate(
          Command.newBuilder()
              .setErase(
                  plan.command()
                      .setLog(name)
                      .setReason(request.getReason())
                      .setBy(request.getBy())
                      .setStamped(Stamps.at(leader.now()).setRecord(record))));
    }
    return EraseResponse.newBuilder()
        .setErased(plan.command().getPositionsCount())
        .setUnprovable(plan.command().getUnprovableCount())
        .build();
  }

  private static void requireErasable(LogReader log, long position, String field) {
    if (position < 1 || position > log.head()) {
      throw new ErrorException(
          Errors.of(
              ErrorCode.ERROR_CODE_OUT_OF_RANGE,
              field,
              field
                  + " is "
                  + Long.toUnsignedString(position)
                  + "; the log has 1 to "
                  + log.head()));
    }
    if (log.event(position) instanceof StoredEvent event
        && !event.isErased()
        && !Erasing.canErase(event)) {
      throw Fields.invalid(
          field, "is " + position + ", a record of Varve's own, which cannot be erased");
    }
  }
}
