package io.varve.node.api;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.varve.node.membership.Replicator;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.CreateLogs;
import io.varve.proto.replicated.v1.DropLog;
import io.varve.proto.v1.CreateLogsRequest;
import io.varve.proto.v1.CreateLogsResponse;
import io.varve.proto.v1.DropLogRequest;
import io.varve.proto.v1.DropLogResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.sources.LogNames;
import io.varve.statemachine.FormatLevel;
import io.varve.statemachine.LogEntry;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.Logs;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Makes and drops logs, on the leader. Thread-safe; blocks its caller. */
public final class LogChanges {
  private static final int MOST_AT_A_TIME = 1_000;
  private static final long PATIENCE_SECONDS = 5;

  private final Replicator raft;
  private final LogReader defaultLog;
  private final Logs logs;
  private final InstantSource clock;
  private final SecureRandom random = new SecureRandom();

  public LogChanges(Replicator raft, LogReader defaultLog, Logs logs, InstantSource clock) {
    this.raft = raft;
    this.defaultLog = defaultLog;
    this.logs = logs;
    this.clock = clock;
  }

  /** Refuses names that no log can be given. */
  static void check(CreateLogsRequest request) {
    if (request.getNamesCount() < 1 || request.getNamesCount() > MOST_AT_A_TIME) {
      throw invalid(
          "names", "has " + request.getNamesCount() + " names; it takes 1 to " + MOST_AT_A_TIME);
    }
    for (int i = 0; i < request.getNamesCount(); i++) {
      requireName("names[" + i + "]", request.getNames(i));
    }
  }

  /** Refuses a name whose log cannot be dropped. */
  static void check(DropLogRequest request) {
    requireName("name", request.getName());
    if (LogNames.isDefault(request.getName())) {
      throw invalid(
          "name", "is \"default\", which keeps the cluster's records and cannot be dropped");
    }
  }

  private static void requireName(String field, String name) {
    if (!LogNames.isName(name) || name.startsWith("_")) {
      throw invalid(field, "is no name of a log: " + LogNames.RULE + ", not beginning with '_'");
    }
  }

  private static ErrorException invalid(String field, String why) {
    return new ErrorException(Errors.invalid(field, field + " " + why));
  }

  CreateLogsResponse create(CreateLogsRequest request) {
    requireLead();
    if (!FormatLevel.LOGS.isIn(defaultLog.formatLevel())) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          FormatLevel.LOGS.lackedAt(defaultLog.formatLevel()));
    }
    List<String> names =
        request.getNamesList().stream()
            .distinct()
            .filter(name -> !LogNames.isDefault(name))
            .toList();
    List<String> missing = names.stream().filter(name -> alive(name).isEmpty()).toList();
    if (!missing.isEmpty()) {
      raft.full()
          .ifPresent(
              why -> {
                throw new ErrorException(ErrorCode.ERROR_CODE_STORAGE_FULL, why);
              });
      byte[] seed = new byte[16];
      random.nextBytes(seed);
      replicate(
          Command.newBuilder()
              .setCreateLogs(
                  CreateLogs.newBuilder()
                      .setCreatedMicros(ChronoUnit.MICROS.between(Instant.EPOCH, clock.instant()))
                      .setIdentitySeed(ByteString.copyFrom(seed))
                      .addAllNames(missing)));
    }
    if (missing.stream().anyMatch(name -> alive(name).isEmpty())) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          "a cluster makes at most " + LogEntry.MOST + " logs");
    }
    return CreateLogsResponse.newBuilder().addAllCreated(missing).build();
  }

  /** The log of a name, which must not have been dropped. */
  private Optional<LogEntry> alive(String name) {
    Optional<LogEntry> log = logs.find(name);
    if (log.filter(LogEntry::dropped).isPresent()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          "the log \""
              + name
              + "\" was dropped, and its name is never used again: old tokens and retries would reach the new log");
    }
    return log;
  }

  DropLogResponse drop(DropLogRequest request) {
    requireLead();
    LogEntry log =
        logs.find(request.getName())
            .orElseThrow(() -> new ErrorException(Errors.noLog(request.getName())));
    if (!log.dropped()) {
      replicate(Command.newBuilder().setDropLog(DropLog.newBuilder().setName(log.name())));
    }
    return DropLogResponse.getDefaultInstance();
  }

  /** What is read afterwards is as new as anything that was acknowledged. */
  private void requireLead() {
    Optional<String> why = raft.leads() ? raft.holdsBack() : Optional.of("this node does not lead");
    if (why.isPresent()) {
      throw Status.UNAVAILABLE.withDescription(why.get()).asRuntimeException();
    }
    await(raft.readBarrier());
  }

  private void replicate(Command.Builder command) {
    await(raft.replicate(command.setFormat(FormatLevel.LOGS.number()).build()));
  }

  private static void await(CompletableFuture<?> step) {
    try {
      step.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw Status.UNAVAILABLE
          .withDescription("the change may or may not be made; repeat it: " + e)
          .asRuntimeException();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.UNAVAILABLE.withDescription("this node stops").asRuntimeException();
    }
  }
}
