package io.varve.node.removal;

import io.varve.node.leader.LeaderContext;
import io.varve.node.records.CommandFactory;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Fields;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.CreateLogsRequest;
import io.varve.proto.v1.CreateLogsResponse;
import io.varve.proto.v1.DropLogRequest;
import io.varve.proto.v1.DropLogResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.SetTimersPausedRequest;
import io.varve.proto.v1.SetTimersPausedResponse;
import io.varve.sources.LogNames;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Creates and drops logs, and pauses their timers, on the leader. Thread-safe; blocks its caller.
 */
public final class LogChanges {
  private static final int MAX_AT_A_TIME = 1_000;

  private final LeaderContext leader;
  private final LogCatalog logs;
  private final Consumer<String> dropped;

  /**
   * Creates the handler.
   *
   * @param dropped called with the log's name after each drop request; may block
   */
  public LogChanges(LeaderContext leader, Consumer<String> dropped) {
    this.dropped = dropped;
    this.leader = leader;
    this.logs = leader.logs();
  }

  /** Validates the names and their number. */
  public static void check(CreateLogsRequest request) {
    if (request.getNamesCount() < 1 || request.getNamesCount() > MAX_AT_A_TIME) {
      throw Fields.invalid(
          "names", "has " + request.getNamesCount() + " names; expected 1 to " + MAX_AT_A_TIME);
    }
    for (int i = 0; i < request.getNamesCount(); i++) {
      requireName("names[" + i + "]", request.getNames(i));
    }
  }

  /** Refuses a name whose log cannot be dropped. */
  public static void check(DropLogRequest request) {
    requireName("name", request.getName());
    if (LogNames.isDefault(request.getName())) {
      throw Fields.invalid(
          "name", "is \"default\", which keeps the cluster's records and cannot be dropped");
    }
  }

  private static void requireName(String field, String name) {
    if (!LogNames.isName(name) || LogNames.isSystem(name)) {
      throw Fields.invalid(
          field,
          "is not a valid log name: it must be " + LogNames.RULE + ", not beginning with '_'");
    }
  }

  public CreateLogsResponse create(CreateLogsRequest request) {
    leader.requireLead();

    List<String> missing =
        request.getNamesList().stream().distinct().filter(name -> alive(name).isEmpty()).toList();
    if (!missing.isEmpty()) {
      leader.requireCapacity();
      leader.replicate(CommandFactory.create(missing, leader.now()));
    }
    if (missing.stream().anyMatch(name -> alive(name).isEmpty())) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          "a cluster can create at most " + CatalogEntry.MAX_LOGS + " logs");
    }
    return CreateLogsResponse.newBuilder().addAllCreated(missing).build();
  }

  /** Looks up a log; throws if its name is taken by one that is not here. */
  private Optional<CatalogEntry> alive(String name) {
    Optional<CatalogEntry> log = logs.find(name);
    if (log.filter(CatalogEntry::dropped).isPresent()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          "the log \""
              + name
              + "\" was dropped, and its name cannot be reused: old tokens and retries would"
              + " reach the new log");
    }
    if (log.filter(CatalogEntry::hasMoved).isPresent()) {
      throw new ErrorException(Errors.notOpen(log.get()));
    }
    if (log.filter(CatalogEntry::isArriving).isPresent()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          "the name \"" + name + "\" is reserved for a log that is being moved or restored here");
    }
    return log.filter(CatalogEntry::isReadable);
  }

  public DropLogResponse drop(DropLogRequest request) {
    leader.requireLead();
    CatalogEntry log =
        logs.find(request.getName())
            .filter(found -> !found.isVacant())
            .orElseThrow(() -> new ErrorException(Errors.noLog(request.getName())));
    if (!log.dropped()) {
      leader.replicate(
          CommandFactory.drop(
              log.name(),
              ErasureRecord.ofDrop(log.name(), RelatedLogs.lineage(logs, log)),
              leader.now()));
    }
    dropped.accept(log.name());
    return DropLogResponse.getDefaultInstance();
  }

  public SetTimersPausedResponse setTimersPaused(SetTimersPausedRequest request) {
    leader.requireLead();
    var _ = leader.log(request.getLog());
    leader.replicate(
        CommandFactory.pauseTimers(request.getLog(), request.getPaused()),
        Capability.PAUSED_TIMERS);
    return SetTimersPausedResponse.getDefaultInstance();
  }
}
