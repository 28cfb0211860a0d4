package io.varve.statemachine.bench;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.varve.proto.features.Capability;
import io.varve.proto.features.PositionIds;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.CreateLogs;
import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.AppendOutcome.Appended;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;

/**
 * Compares the CPU time of generated append ids with that of random ones; run by hand. Writers take
 * turns in appending one event to every log, and each knows the position of its own last append.
 * Each kind of id has its own store, and the two are measured in rotation.
 */
public final class AppendIdBenchmark implements AutoCloseable {
  private static final int ROUNDS = 7;
  private static final int APPENDS_PER_ENTRY = 256;
  private static final int LEVEL = Capability.POSITION_IDS.level();

  /** Keeps 8,192 logs active. */
  private static final long LARGE_CACHE = 128 << 20;

  /** Keeps 512 logs active. */
  private static final long SMALL_CACHE = 8 << 20;

  private record Scenario(
      String name,
      int level,
      long nameCacheBytes,
      int writers,
      ToDoubleFunction<AppendIdBenchmark> round) {}

  private static final List<Scenario> SCENARIOS =
      List.of(
          new Scenario("active logs", LEVEL, LARGE_CACHE, 1, AppendIdBenchmark::append),
          new Scenario(
              "active logs, level 8", LEVEL - 1, LARGE_CACHE, 1, AppendIdBenchmark::append),
          new Scenario("evicted logs, 2 writers", LEVEL, SMALL_CACHE, 2, AppendIdBenchmark::append),
          new Scenario(
              "evicted logs, 20 writers", LEVEL, SMALL_CACHE, 20, AppendIdBenchmark::append),
          new Scenario(
              "evicted logs, level 8", LEVEL - 1, SMALL_CACHE, 2, AppendIdBenchmark::append),
          new Scenario("restart, 2 writers", LEVEL, LARGE_CACHE, 2, AppendIdBenchmark::restart),
          new Scenario("restart, 20 writers", LEVEL, LARGE_CACHE, 20, AppendIdBenchmark::restart),
          new Scenario("retries", LEVEL, LARGE_CACHE, 2, AppendIdBenchmark::retry),
          new Scenario("read of a committed id", LEVEL, LARGE_CACHE, 2, store -> store.read(true)),
          new Scenario("read of a new id", LEVEL, LARGE_CACHE, 2, store -> store.read(false)));

  private record Request(int log, int writer, UUID id, long knownPosition) {}

  private final SplittableRandom random = new SplittableRandom(42);
  private final Path directory = Files.createTempDirectory("append-id-benchmark");
  private final StoreOptions options;
  private final boolean generated;
  private final List<String> logs;
  private final int turnsPerRound;

  /** By writer and log. */
  private final long[][] knownPositions;

  private StoreCore core;
  private int turns;

  private AppendIdBenchmark(Scenario scenario, boolean generated, int logCount, int turnsPerRound)
      throws IOException {
    this.generated = generated;
    this.turnsPerRound = turnsPerRound;
    this.logs = IntStream.range(0, logCount).mapToObj(log -> "tenant-" + log).toList();
    this.knownPositions = new long[scenario.writers][logCount];
    this.options = StoreOptions.builder().nameCacheBytes(scenario.nameCacheBytes).build();
    this.core = StoreCore.open(directory, options);
    Founding.Builder founding =
        Founding.newBuilder()
            .setLogIdentity(randomBytes(16))
            .setLog("default")
            .setDedupWindow(1_000_000)
            .setScopeStepLimit(1);
    apply(
        Command.newBuilder()
            .setFormat(scenario.level)
            .setFounding(founding)
            .build()
            .toByteString());
    CreateLogs.Builder create =
        CreateLogs.newBuilder().setIdentitySeed(randomBytes(16)).addAllNames(logs);
    apply(
        Command.newBuilder()
            .setFormat(scenario.level)
            .setCreateLogs(create)
            .build()
            .toByteString());
    // A node that has seen a log's whole history needs no lookup, which would hide their cost.
    for (int i = 0; i < 3; i++) {
      append();
      restart();
    }
  }

  /** Prints a line per scenario: microseconds with both kinds of id, and their ratio's range. */
  public static void main(String[] arguments) throws IOException {
    for (Scenario scenario : SCENARIOS) {
      System.out.println(measure(scenario, 1_700, 20));
    }
  }

  /** Measures every scenario at a tiny size. */
  static List<String> sample() throws IOException {
    List<String> lines = new ArrayList<>();
    for (Scenario scenario : SCENARIOS) {
      lines.add(measure(scenario, 3, 2));
    }
    return lines;
  }

  private static String measure(Scenario scenario, int logs, int turns) throws IOException {
    double[] generated = new double[ROUNDS];
    double[] random = new double[ROUNDS];
    double[] ratios = new double[ROUNDS];
    try (var withGenerated = new AppendIdBenchmark(scenario, true, logs, turns);
        var withRandom = new AppendIdBenchmark(scenario, false, logs, turns)) {
      for (int round = 0; round < ROUNDS; round++) {
        generated[round] = scenario.round.applyAsDouble(withGenerated);
        random[round] = scenario.round.applyAsDouble(withRandom);
        ratios[round] = generated[round] / random[round];
      }
    }
    List.of(generated, random, ratios).forEach(Arrays::sort);
    return String.format(
        Locale.ROOT,
        "%-26s generated %5.1f us, random %5.1f us, ratio %.2f (%.2f-%.2f)",
        scenario.name,
        generated[ROUNDS / 2],
        random[ROUNDS / 2],
        ratios[ROUNDS / 2],
        ratios[0],
        ratios[ROUNDS - 1]);
  }

  private double append() {
    return sendTurns(turnsPerRound);
  }

  /** Measures only each writer's first append to each log, whose known position is older. */
  private double restart() {
    core.close();
    core = StoreCore.open(directory, options);
    return sendTurns(knownPositions.length);
  }

  private double retry() {
    append();
    List<Request> requests = nextTurn();
    send(requests, false);
    return send(requests, true);
  }

  private double read(boolean committed) {
    append();
    List<Request> requests = nextTurn();
    if (committed) {
      send(requests, false);
    }
    List<LogReader> readers =
        logs.stream().map(log -> core.logs().readable(log).orElseThrow()).toList();
    long before = cpuNanos();
    for (Request request : requests) {
      if (readers.get(request.log).append(request.id).isPresent() != committed) {
        throw new IllegalStateException("wrong result for " + request);
      }
    }
    return (cpuNanos() - before) / 1e3 / requests.size();
  }

  private double sendTurns(int count) {
    double sum = 0;
    for (int i = 0; i < count; i++) {
      sum += send(nextTurn(), false);
    }
    return sum / count;
  }

  private List<Request> nextTurn() {
    int writer = turns++ % knownPositions.length;
    List<Request> requests = new ArrayList<>();
    for (int log = 0; log < logs.size(); log++) {
      long known = knownPositions[writer][log];
      UUID id = new UUID((random.nextLong() & ~0xF000L) | 0x4000, random.nextLong());
      requests.add(new Request(log, writer, generated ? PositionIds.of(known, id) : id, known));
    }
    return requests;
  }

  /** Returns the CPU time per append, in microseconds. */
  private double send(List<Request> requests, boolean retries) {
    long nanos = 0;
    for (List<Request> part : Lists.partition(requests, APPENDS_PER_ENTRY)) {
      ByteString entry = entry(part);
      long before = cpuNanos();
      List<AppendOutcome> outcomes = apply(entry);
      nanos += cpuNanos() - before;
      for (int i = 0; i < part.size(); i++) {
        if (!(outcomes.get(i) instanceof Appended appended) || appended.replayed() != retries) {
          throw new IllegalStateException(outcomes.get(i).toString());
        }
        knownPositions[part.get(i).writer][part.get(i).log] = appended.lastPosition();
      }
    }
    return nanos / 1e3 / requests.size();
  }

  private ByteString entry(List<Request> requests) {
    AppendBatch.Builder batch =
        AppendBatch.newBuilder().setRecordedMicros(turns).setSaltSeed(randomBytes(16));
    for (Request request : requests) {
      ByteBuffer id =
          ByteBuffer.allocate(16)
              .putLong(request.id.getMostSignificantBits())
              .putLong(request.id.getLeastSignificantBits());
      batch
          .addLogs(logs.get(request.log))
          .addAppends(
              Append.newBuilder()
                  .addEvents(NewEvent.newBuilder().setSource("order").setType("Changed"))
                  .setAppendId(
                      AppendId.newBuilder()
                          .setId(ByteString.copyFrom(id.flip()))
                          .setKnownPosition(request.knownPosition)));
    }
    return Command.newBuilder()
        .setFormat(Capability.LOGS.level())
        .setAppendBatch(batch)
        .build()
        .toByteString();
  }

  private List<AppendOutcome> apply(ByteString command) {
    return core.apply(1, core.appliedIndex() + 1, command).outcomes();
  }

  private ByteString randomBytes(int count) {
    byte[] bytes = new byte[count];
    random.nextBytes(bytes);
    return ByteString.copyFrom(bytes);
  }

  private static long cpuNanos() {
    return ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
  }

  @Override
  public void close() {
    core.close();
    FileTrees.delete(directory);
  }
}
