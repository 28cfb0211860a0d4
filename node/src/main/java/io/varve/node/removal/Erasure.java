package io.varve.node.removal;

import com.google.common.collect.Iterables;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.leader.LeaderContext;
import io.varve.node.records.CommandFactory;
import io.varve.node.records.RestoreRecords;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Fields;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Erase;
import io.varve.proto.v1.EraseFieldsRequest;
import io.varve.proto.v1.EraseFieldsResponse;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.EraseResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.sources.LogNames;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.expiry.ErasurePlanner;
import io.varve.statemachine.expiry.RedactionPlan;
import io.varve.statemachine.expiry.RelatedRecords;
import io.varve.statemachine.store.write.EraseOperation;
import io.varve.statemachine.validation.FieldStructure;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Handles erase requests on the leader. Thread-safe; blocks its caller. */
public final class Erasure {
  private static final int MAX_REASON_BYTES = 1_000;
  private static final int MAX_NAME_BYTES = 1_000;
  private static final int IDENTITY_BYTES = 16;

  private final LeaderContext leader;
  private final RelatedLogs related;

  public Erasure(LeaderContext leader, RelatedLogs related) {
    this.leader = leader;
    this.related = related;
  }

  /** Refuses a malformed request. */
  public static void check(EraseRequest request) {
    Fields.requireAtMost(
        "positions", request.getPositionsCount(), EraseOperation.MAX_POSITIONS, "entries");
    Fields.requireAtMost(
        "whole_sources", request.getWholeSourcesCount(), EraseOperation.MAX_POSITIONS, "entries");
    Fields.requireAtMost("reason", request.getReasonBytes().size(), MAX_REASON_BYTES, "bytes");
    Fields.requireAtMost("by", request.getByBytes().size(), MAX_NAME_BYTES, "bytes");
    if (!request.getLogIdentity().isEmpty() && request.getLogIdentity().size() != IDENTITY_BYTES) {
      throw Fields.invalid(
          "log_identity",
          "has " + request.getLogIdentity().size() + " bytes; expected 0 or " + IDENTITY_BYTES);
    }
    if (request.getReason().isBlank()) {
      throw Fields.invalid("reason", "is required: why the events are erased");
    }
    for (int i = 0; i < request.getWholeSourcesCount(); i++) {
      if (request.getWholeSources(i).isEmpty()
          || SystemSource.hasRecords(request.getWholeSources(i))) {
        throw Fields.invalid(
            "whole_sources[" + i + "]", "is empty or a system source, which cannot be erased");
      }
    }
  }

  /** Refuses a malformed request. */
  public static void check(EraseFieldsRequest request) {
    check(commonPart(request));
    Errors.throwIfRefused(FieldStructure.check(request.getFields()));
  }

  private static EraseRequest commonPart(EraseFieldsRequest request) {
    return EraseRequest.newBuilder()
        .setLog(request.getLog())
        .setLogIdentity(request.getLogIdentity())
        .addAllPositions(request.getPositionsList())
        .setReason(request.getReason())
        .setBy(request.getBy())
        .setDryRun(request.getDryRun())
        .setMayMatchExpired(request.getMayMatchExpired())
        .build();
  }

  /** Returns the request's log, if the positions fit it. */
  private LogReader logOf(EraseRequest request) {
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
                  + ", which does not match the log: these positions belong to another history"));
    }
    for (int i = 0; i < request.getPositionsCount(); i++) {
      requireErasable(log, request.getPositions(i), "positions[" + i + "]");
    }

    return log;
  }

  /** Names a related log in the response only if it is {@code visible} to the caller. */
  public EraseResponse erase(EraseRequest request, Predicate<String> visible) {
    LogReader log = logOf(request);
    if (log.timerState().isPresent() && !request.getIncludesTimers()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          "this log has timers, which hold copies of events: upgrade the Varve client. A program that calls gRPC itself must set includes_timers");
    }

    if (log.sharesFrom().isPresent() && !request.getIncludesShares()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          "this log has shares, which name users: upgrade the Varve client. A program that calls gRPC itself must set includes_shares");
    }
    RelatedRecords all = RelatedRecords.of(log, request.getPositionsList());
    return erase(
        request,
        log,
        all,
        ErasurePlanner.plans(log, all.positions(), command(request).build()),
        visible);
  }

  /** Like {@link #erase(EraseRequest, Predicate)}, for fields. */
  public EraseFieldsResponse erase(EraseFieldsRequest request, Predicate<String> visible) {
    EraseRequest common = commonPart(request);
    LogReader log = logOf(common);
    RedactionPlan plan = RedactionPlan.of(log, request.getFields(), request.getPositionsList());
    if (!plan.refused().isEmpty()) {
      long first = plan.refused().firstKey();
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          "cannot erase fields at position " + first + ": " + plan.refused().get(first));
    }
    RelatedRecords all =
        RelatedRecords.of(
            log, Stream.concat(plan.changed().stream(), plan.timers().stream()).toList());
    Set<Long> changed = Set.copyOf(plan.changed());
    List<Long> timers = all.positions().stream().filter(at -> !changed.contains(at)).toList();
    // Timers go first, because a repeated call finds them only through unchanged events.
    Iterable<ErasurePlanner.Plan> plans =
        Iterables.concat(
            timers.isEmpty()
                ? List.of()
                : ErasurePlanner.plans(log, timers, command(common).build()),
            ErasurePlanner.plans(
                log, plan.changed(), command(common).setFields(request.getFields()).build()));
    return EraseFieldsResponse.newBuilder()
        .addAllPositions(plan.changed())
        .addAllMatches(plan.matches())
        .setSummary(erase(common, log, all, plans, visible))
        .build();
  }

  private static Erase.Builder command(EraseRequest request) {
    return Erase.newBuilder()
        .setLog(LogNames.decode(request.getLog()))
        .setReason(request.getReason())
        .setBy(request.getBy());
  }

  private EraseResponse erase(
      EraseRequest request,
      LogReader log,
      RelatedRecords all,
      Iterable<ErasurePlanner.Plan> plans,
      Predicate<String> visible) {
    EraseResponse.Builder response =
        EraseResponse.newBuilder()
            .setCoversExpired(Capability.ERASURE_OF_EXPIRED.isIn(leader.defaultLog().formatLevel()))
            .setMayMatchExpired(all.mayMatchExpired());
    EraseRequest earlier = request.toBuilder().clearWholeSources().build();
    Set<String> relatives = new TreeSet<>();
    Iterator<ErasurePlanner.Plan> steps = plans.iterator();
    ErasurePlanner.Plan plan = steps.next();
    for (; steps.hasNext(); plan = steps.next()) {
      relatives.addAll(eraseStep(earlier, log, plan, response));
    }
    // A whole source's notice says that all of it is erased, so it comes last.
    Erase common = command(request).build();
    for (List<String> sources :
        ErasurePlanner.divide(new TreeSet<>(request.getWholeSourcesList()), common)) {
      EraseRequest last =
          earlier.toBuilder()
              .addAllWholeSources(sources)
              .setMayMatchExpired(request.getMayMatchExpired() || all.mayMatchExpired())
              .build();
      relatives.addAll(eraseStep(last, log, plan, response));
      plan = new ErasurePlanner.Plan(common.toBuilder(), new TreeMap<>(), List.of());
    }
    return response.addAllRelatedLogs(RelatedLogs.shown(List.copyOf(relatives), visible)).build();
  }

  /** Runs and counts one command, and returns the related logs that may still have its events. */
  private List<String> eraseStep(
      EraseRequest request, LogReader log, ErasurePlanner.Plan plan, EraseResponse.Builder total) {
    boolean coversExpired = total.getCoversExpired();
    ErasureRecord record = complete(request, log, plan, coversExpired);
    if (!request.getDryRun() && (!record.events().isEmpty() || record.coversExpired())) {
      leader.replicate(
          Command.newBuilder()
              .setErase(
                  plan.command()
                      .setStamped(CommandFactory.at(leader.now()).setRecord(record.event()))),
          plan.command().hasFields()
              ? Capability.FIELD_ERASURE
              : coversExpired ? Capability.ERASURE_OF_EXPIRED : Capability.ERASURE);
    }
    total
        .setErased(total.getErased() + plan.command().getPositionsCount())
        .setUnprovable(total.getUnprovable() + plan.command().getUnprovableCount());
    return related.of(request.getLog()).stream()
        .filter(name ->
            record.coversExpired() || leader.readable(name).map(record::isPendingIn).orElse(true))
        .toList();
  }

  /** Completes the plan's command, and returns its record. */
  private ErasureRecord complete(
      EraseRequest request, LogReader log, ErasurePlanner.Plan plan, boolean coversExpired) {
    String name = LogNames.decode(request.getLog());
    Erase.Builder erase = plan.command();
    Map<String, Long> expired = new TreeMap<>();
    for (String source : request.getWholeSourcesList()) {
      long version = ErasurePlanner.uncoveredExpiredVersion(log, source);
      if (version > 0) {
        expired.put(
            ErasureRecord.digest(name, source), log.position(source, version).orElseThrow());
        if (coversExpired) {
          erase.addWholeSourcesBuilder().setSource(source).setUpToVersion(version);
        }
      }
    }
    return new ErasureRecord(
        name,
        false,
        plan.recordedMicros(),
        expired,
        log.recordedMicros(),
        plan.origins(),
        coversExpired && request.getMayMatchExpired() ? request.getReason() : "",
        log.gone().expired() == 0 || erase.hasFields()
            ? List.of()
            : newestOfKeys(log, erase.getPositionsList()),
        expired.isEmpty() ? Map.of() : ErasureRecord.restoresOf(log),
        Optional.of(RestoreRecords.lineage(log)),
        erase.hasFields() ? Optional.of(erase.getFields()) : Optional.empty());
  }

  private static List<Long> newestOfKeys(LogReader log, List<Long> positions) {
    return positions.stream()
        .filter(position ->
            log.event(position) instanceof StoredEvent event
                && !event.key().isEmpty()
                && log.newestOfKey(event.source(), event.key()) == position)
        .toList();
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
                  + "; the log has positions 1 to "
                  + log.head()));
    }
    if (log.event(position) instanceof StoredEvent event
        && !event.isErased()
        && !EraseOperation.canErase(event, log.formatLevel())) {
      throw Fields.invalid(field, "is " + position + ", a system record, which cannot be erased");
    }
  }

  /** Names the caller's token in the notices. Only the node that the client called knows it. */
  public static EraseRequest attributed(EraseRequest request, String token) {
    return request.toBuilder().setBy(by(request.getBy(), token)).build();
  }

  /** Like {@link #attributed(EraseRequest, String)}. */
  public static EraseFieldsRequest attributed(EraseFieldsRequest request, String token) {
    return request.toBuilder().setBy(by(request.getBy(), token)).build();
  }

  private static String by(String onBehalfOf, String token) {
    return onBehalfOf.isEmpty() ? token : token + " for " + onBehalfOf;
  }
}
