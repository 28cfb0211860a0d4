package io.varve.node.records;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.CreateLogs;
import io.varve.proto.replicated.v1.DropLog;
import io.varve.proto.replicated.v1.PauseTimers;
import io.varve.proto.replicated.v1.Stamped;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.core.StoreCore;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/**
 * Builds commands with the timestamp and random seed that a deterministic state machine cannot
 * generate. Thread-safe.
 */
public final class CommandFactory {
  private static final SecureRandom RANDOM = new SecureRandom();

  private CommandFactory() {}

  /** The command for an append to the default log that bypasses the pipeline. */
  public static Command.Builder append(Append.Builder append, Instant now) {
    return Command.newBuilder()
        .setFormat(StoreCore.COMMAND_FORMAT)
        .setAppendBatch(
            AppendBatch.newBuilder()
                .setRecordedMicros(micros(now))
                .setSaltSeed(seed())
                .addAppends(append));
  }

  /** The command for an append to a named log that bypasses the pipeline. */
  public static Command.Builder append(String log, Append.Builder append, Instant now) {
    Command.Builder command = append(append, now);
    command.getAppendBatchBuilder().addLogs(log);
    return command;
  }

  /** The command that creates logs. */
  public static Command.Builder create(List<String> names, Instant now) {
    return Command.newBuilder()
        .setCreateLogs(
            CreateLogs.newBuilder()
                .setCreatedMicros(micros(now))
                .setIdentitySeed(seed())
                .addAllNames(names));
  }

  /** The command that drops a log. */
  public static Command.Builder drop(String name, NewEvent record, Instant now) {
    return Command.newBuilder()
        .setDropLog(DropLog.newBuilder().setName(name).setStamped(at(now).setRecord(record)));
  }

  public static Stamped.Builder at(Instant now) {
    return Stamped.newBuilder().setRecordedMicros(micros(now)).setSaltSeed(seed());
  }

  private static long micros(Instant time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }

  /** 16 random bytes. */
  public static ByteString seed() {
    byte[] seed = new byte[16];
    RANDOM.nextBytes(seed);
    return ByteString.copyFrom(seed);
  }

  public static Command.Builder pauseTimers(String log, boolean paused) {
    return Command.newBuilder()
        .setPauseTimers(PauseTimers.newBuilder().setLog(log).setPaused(paused));
  }
}
