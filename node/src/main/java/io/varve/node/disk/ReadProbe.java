package io.varve.node.disk;

import com.google.common.collect.Comparators;
import com.google.common.collect.EvictingQueue;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Time;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;

/**
 * Times reads at random places of the store's tables. Appends seldom read them, so a node can keep
 * up with Raft while its readers and consumer groups wait for the disk. Thread-safe.
 */
public final class ReadProbe implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final int SAMPLES = 7;

  /** A running read counts only from this age, so that one outlier does not. */
  private static final Duration HUNG = Duration.ofSeconds(2);

  /** The number of reads after which the tables are listed again. */
  private static final int READS_PER_LISTING = 10;

  private final Path store;
  private final Job job = new Job("read-probe", Time.SYSTEM);
  private volatile Duration median = Duration.ZERO;
  private volatile Duration longest = Duration.ZERO;
  private volatile OptionalLong startedNanos = OptionalLong.empty();

  // Confined to the job.
  private final Queue<Duration> samples = EvictingQueue.create(SAMPLES);
  private List<Path> tables = List.of();
  private long reads;

  public ReadProbe(Path store) {
    this.store = store;
  }

  public void start() {
    job.every(INTERVAL, this::sample);
  }

  /** The median time of the recent reads, or the age of one that hangs. Never blocks. */
  public Duration delay() {
    OptionalLong started = startedNanos;
    long now = job.nanoTime();
    Duration age = Duration.ofNanos(now - started.orElse(now));
    return age.compareTo(HUNG) >= 0 && age.compareTo(median) > 0 ? age : median;
  }

  /**
   * Like {@link #delay}, but the maximum. On equally slow disks, a follower whose reads mostly hit
   * the page cache must not look faster than its leader.
   */
  public Duration longestDelay() {
    return Comparators.max(longest, delay());
  }

  private void sample() {
    long started = job.nanoTime();
    startedNanos = OptionalLong.of(started);
    try {
      read();
    } catch (IOException | UncheckedIOException e) {
      // A compaction has deleted the table. The store detects real errors itself.
      reads = 0;
    }
    samples.add(Duration.ofNanos(job.nanoTime() - started));
    median =
        samples.size() < SAMPLES
            ? Duration.ZERO
            : samples.stream().sorted().toList().get(SAMPLES / 2);
    longest = Collections.max(samples);
    startedNanos = OptionalLong.empty();
  }

  private void read() throws IOException {
    if (reads++ % READS_PER_LISTING == 0) {
      try (Stream<Path> files = Files.walk(store)) {
        tables = files.filter(file -> file.toString().endsWith(".sst")).toList();
      }
    }
    if (!tables.isEmpty()) {
      ThreadLocalRandom random = ThreadLocalRandom.current();
      try (FileChannel table = FileChannel.open(tables.get(random.nextInt(tables.size())))) {
        table.read(ByteBuffer.allocate(1), random.nextLong(table.size() + 1));
      }
    }
  }

  @Override
  public void close() {
    job.close();
  }
}
