package io.varve.statemachine.core;

import com.google.protobuf.ByteString;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.ExpectedVersion;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * How the cost of an append in apply grows; run by hand. Unless a curve varies it, an append has
 * one event of 128 random bytes with three labels, an append id, and an exact expected version of
 * one of 8,192 sources. 256 of them make an entry.
 *
 * <p>Prints a line for each point: curve, x, and the median, minimum and maximum microseconds of
 * the applying thread. The points of a curve are measured in rotation.
 */
public final class ApplyBenchmark implements AutoCloseable {
  private static final int APPENDS_PER_ENTRY = 256;
  private static final int SOURCES = 8_192;
  private static final int ROUNDS = 5;

  /** Roughly the number of appends between two writes of the index tails. */
  private static final int MEASURED = 50_000;

  private final SplittableRandom random = new SplittableRandom(42);
  private final Path directory;
  private final StoreCore core;
  private final Shape shape;
  private final long[] versions;
  private int created;
  private long index;

  private record Shape(int level, int events, int sources, int labels, int payload) {}

  private ApplyBenchmark(Shape shape) throws IOException {
    this.shape = shape;
    this.versions = new long[shape.sources];
    this.directory = Files.createTempDirectory("apply-benchmark");
    this.core = StoreCore.open(directory, StoreOptions.defaults());
    core.apply(1, ++index, founding());
    apply(Math.max(shape.events, shape.sources));
  }

  /** Runs the benchmark and prints the results. */
  public static void main(String[] arguments) throws IOException {
    int level = Capability.NEWEST_LEVEL;
    curve("level", x -> new Shape(x, 300_000, SOURCES, 3, 128), Capability.FIRST_LEVEL, level);
    curve(
        "events",
        x -> new Shape(level, x, SOURCES, 3, 128),
        10_000,
        100_000,
        1_000_000,
        10_000_000);
    curve("sources", x -> new Shape(level, 0, x, 3, 128), 100, 10_000, 100_000, 1_000_000);
    curve("labels", x -> new Shape(level, 0, SOURCES, x, 128), 3, 10, 30);
    curve("payload", x -> new Shape(level, 0, SOURCES, 3, x), 16, 128, 1_024, 4_096);
  }

  /** Measures one small point, and returns its line. */
  public static String sample() throws IOException {
    return measure(
        "sources", x -> new Shape(Capability.NEWEST_LEVEL, 0, x, 3, 128), APPENDS_PER_ENTRY, 100);
  }

  private static void curve(String name, IntFunction<Shape> shapes, int... points)
      throws IOException {
    System.out.print(measure(name, shapes, MEASURED, points));
  }

  private static String measure(String name, IntFunction<Shape> shapes, int appends, int... points)
      throws IOException {
    ApplyBenchmark[] logs = new ApplyBenchmark[points.length];
    double[][] micros = new double[points.length][ROUNDS];
    for (int i = 0; i < points.length; i++) {
      logs[i] = new ApplyBenchmark(shapes.apply(points[i]));
    }
    for (int round = 0; round < ROUNDS; round++) {
      for (int i = 0; i < points.length; i++) {
        micros[i][round] = logs[i].apply(appends);
        if (name.equals("events") && points[i] < ROUNDS * appends) {
          // Measuring has grown the log beyond this point's size.
          logs[i].close();
          logs[i] = new ApplyBenchmark(shapes.apply(points[i]));
        }
      }
    }
    StringBuilder lines = new StringBuilder();
    for (int i = 0; i < points.length; i++) {
      Arrays.sort(micros[i]);
      lines.append(
          String.format(
              Locale.ROOT,
              "%s %d %.2f %.2f %.2f # %d bytes an event%n",
              name,
              points[i],
              micros[i][ROUNDS / 2],
              micros[i][0],
              micros[i][ROUNDS - 1],
              logs[i].bytesPerEvent()));
      logs[i].close();
    }
    return lines.toString();
  }

  /** Returns the CPU time per append, in microseconds. */
  private double apply(int appends) {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long nanos = 0;
    int applied = 0;
    for (; applied < appends; applied += APPENDS_PER_ENTRY) {
      ByteString entry = entry(core.reader().head());
      long before = threads.getCurrentThreadCpuTime();
      List<AppendOutcome> outcomes = core.apply(1, ++index, entry).outcomes();
      nanos += threads.getCurrentThreadCpuTime() - before;
      if (!outcomes.stream().allMatch(AppendOutcome.Appended.class::isInstance)) {
        throw new IllegalStateException(outcomes.toString());
      }
    }
    return nanos / 1e3 / applied;
  }

  /** Returns the SST bytes per event, without forcing a compaction. */
  private long bytesPerEvent() {
    core.flush();
    return core.reader().statistics().sstBytes() / core.reader().head();
  }

  @Override
  public void close() {
    core.close();
    FileTrees.delete(directory);
  }

  private ByteString entry(long head) {
    AppendBatch.Builder batch =
        AppendBatch.newBuilder()
            .setRecordedMicros(1_700_000_000_000_000L + index)
            .setSaltSeed(bytes(16));
    for (int i = 0; i < APPENDS_PER_ENTRY; i++) {
      batch.addAppends(append(head));
    }
    return Command.newBuilder().setFormat(1).setAppendBatch(batch).build().toByteString();
  }

  private Append append(long head) {
    int source = created < shape.sources ? created++ : random.nextInt(shape.sources);
    String name = "customer-" + source;
    return Append.newBuilder()
        .addEvents(
            NewEvent.newBuilder()
                .setSource(name)
                .setType("PaymentProcessed")
                .setSourceType("Customer")
                .addAllTags(
                    IntStream.range(2, shape.labels)
                        .mapToObj(tag -> "tag" + tag + ":" + source % 256)
                        .toList())
                .setData(bytes(shape.payload)))
        .addConditions(
            Condition.newBuilder()
                .setExpectedVersion(
                    ExpectedVersion.newBuilder().setSource(name).setExactly(versions[source]++)))
        .setAppendId(AppendId.newBuilder().setId(bytes(16)).setKnownPosition(head))
        .build();
  }

  private ByteString bytes(int count) {
    ByteBuffer buffer = ByteBuffer.allocate(count);
    while (buffer.hasRemaining()) {
      buffer.putLong(random.nextLong());
    }
    return ByteString.copyFrom(buffer.flip());
  }

  private ByteString founding() {
    return Command.newBuilder()
        .setFormat(shape.level)
        .setFounding(
            Founding.newBuilder()
                .setLogIdentity(ByteString.copyFrom(new byte[16]))
                .setLog("default")
                .setDedupWindow(1_000_000)
                .setScopeStepLimit(100_000))
        .build()
        .toByteString();
  }
}
