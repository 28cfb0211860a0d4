package io.varve.node.leader;

import io.grpc.Status;
import io.varve.node.membership.Replicator;
import io.varve.node.records.CommandFactory;
import io.varve.node.records.SystemRecords;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.LogNames;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogReader;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * Checks and replicates the leader's changes outside the append pipeline. Thread-safe; blocks its
 * caller.
 */
public final class LeaderContext {
  private static final long TIMEOUT_SECONDS = 5;

  private final Replicator raft;
  private final LogReader defaultLog;
  private final LogCatalog logs;
  private final InstantSource clock;

  public LeaderContext(Replicator raft, LogCatalog logs, InstantSource clock) {
    this.raft = raft;
    this.defaultLog = logs.defaultLog();
    this.logs = logs;
    this.clock = clock;
  }

  public LogReader defaultLog() {
    return defaultLog;
  }

  public LogCatalog logs() {
    return logs;
  }

  public Instant now() {
    return clock.instant();
  }

  /** Whether this node leads, and may change the log. */
  public boolean leads() {
    return raft.leads() && raft.holdsBack().isEmpty();
  }

  /**
   * Throws UNAVAILABLE unless this node leads and may write, then {@linkplain #catchUp catches up}.
   */
  public void requireLead() {
    Optional<String> why =
        raft.leads() ? raft.holdsBack() : Optional.of("this node is not the leader");
    if (why.isPresent()) {
      throw Status.UNAVAILABLE.withDescription(why.get()).asRuntimeException();
    }
    catchUp();
  }

  /** Waits until local reads see all acknowledged writes. Works on any node. */
  public void catchUp() {
    await(raft.readBarrier());
  }

  /** Throws FAILED_PRECONDITION unless the cluster has a capability. */
  public void requireLevel(Capability capability) {
    if (!capability.isIn(defaultLog.formatLevel())) {
      catchUp();
      // A new cluster has a leader before it has a level.
      if (defaultLog.logIdentity().isEmpty()) {
        throw Status.UNAVAILABLE
            .withDescription("the cluster is still bootstrapping")
            .asRuntimeException();
      }
    }
    if (!capability.isIn(defaultLog.formatLevel())) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          capability.inactiveMessage(defaultLog.formatLevel()));
    }
  }

  /** Throws STORAGE_FULL unless a majority has disk space. */
  public void requireCapacity() {
    raft.full()
        .ifPresent(why -> {
          throw new ErrorException(ErrorCode.ERROR_CODE_STORAGE_FULL, why);
        });
  }

  /** Looks up a log, or throws LOG_NOT_FOUND. */
  public LogReader log(String name) {
    return readable(name).orElseThrow(() -> new ErrorException(Errors.noLog(name)));
  }

  /** The catalog entry of a log that is sealed, has moved or is arriving. */
  private Optional<CatalogEntry> moving(String name) {
    return logs.find(name).filter(CatalogEntry::isMoving);
  }

  /** Throws if a move keeps a log from taking changes. */
  public void requireNotMoving(String name) {
    refuse(moving(name));
  }

  /** Throws if a move keeps a log from being read. */
  public void requireHere(String name) {
    refuse(moving(name).filter(log -> !log.isSealed()));
  }

  private static void refuse(Optional<CatalogEntry> log) {
    if (log.isPresent()) {
      throw new ErrorException(Errors.notOpen(log.get()));
    }
  }

  /**
   * Runs a call about a log unless a move is in its way. If a move step comes between, the call
   * fails as retriable or moved: it may have been ignored, or missed the image.
   *
   * @param changes whether a seal is in its way too
   */
  public <T> T besideMoves(String name, boolean changes, Supplier<T> call) {
    if (moving(name).isPresent()) {
      catchUp();
    }
    Optional<CatalogEntry> before = logs.find(name);
    refuse(before.filter(log -> log.isMoving() && (changes || !log.isSealed())));
    T result;
    try {
      result = call.get();
    } catch (ErrorException e) {
      // A move must never look like a missing log or group.
      requireHere(name);
      throw e;
    }
    long number = before.map(log -> log.move().getNumber()).orElse(0L);
    refuse(
        logs.find(name)
            .filter(log -> changes && !log.dropped() && log.move().getNumber() != number));
    return result;
  }

  /** Looks up a log, excluding system logs. */
  public Optional<LogReader> readable(String name) {
    return logs.readable(name).filter(any -> !LogNames.isSystem(name));
  }

  /**
   * Replicates a command of format level 4, and returns its appends' outcomes once it is applied
   * here.
   */
  public List<AppendOutcome> replicate(Command.Builder command) {
    return replicate(command, Capability.LOGS);
  }

  /** Replicates a command at a capability's format level, which must be active. */
  public List<AppendOutcome> replicate(Command.Builder command, Capability capability) {
    // A command of an inactive level would halt every node.
    requireLevel(capability);
    return await(raft.replicate(command.setFormat(capability.level()).build()));
  }

  /** Sends the commit index to followers, so that their reads need not wait for a heartbeat. */
  public void announceCommit() {
    raft.announceCommit();
  }

  /** Appends a system record to the default log. */
  public void append(NewEvent event) {
    replicate(CommandFactory.append(Append.newBuilder().addEvents(event), now()));
  }

  /**
   * Appends a system record if its source is still at {@code version}. This fences an earlier
   * change that timed out but may still commit.
   */
  public void append(SystemRecords<?> source, long version, NewEvent event) {
    if (!(replicate(CommandFactory.append(source.fenced(version, List.of(event)), now())).get(0)
        instanceof AppendOutcome.Appended)) {
      throw Status.UNAVAILABLE
          .withDescription("conflict with a concurrent change; retry")
          .asRuntimeException();
    }
    announceCommit();
  }

  private static <T> T await(CompletableFuture<T> step) {
    try {
      return step.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw Status.UNAVAILABLE
          .withDescription("the outcome of the change is unknown; retry: " + e)
          .asRuntimeException();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.UNAVAILABLE.withDescription("this node is shutting down").asRuntimeException();
    }
  }
}
