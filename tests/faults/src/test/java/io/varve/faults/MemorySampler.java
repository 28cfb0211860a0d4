package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.faults.ProcessMemory.Jvm;
import io.varve.faults.ProcessMemory.Kernel;
import io.varve.testing.processes.AdminPort;
import io.varve.testing.processes.NodeProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/** Samples the memory usage of nodes periodically, and records the peaks. */
final class MemorySampler {
  private static final Duration EVERY = Duration.ofSeconds(2);
  private static final Duration METRICS_LIMIT = Duration.ofSeconds(5);
  private static final long MIB = 1 << 20;

  private static final String OUTSIDE = "outside the JVM";
  private static final String CACHE = "varve_store_block_cache_bytes";
  private static final String MEMTABLES = "varve_store_memtable_bytes";

  /** RocksDB's memory metrics. */
  private static final List<String> STORE =
      List.of(CACHE, MEMTABLES, "varve_store_table_reader_bytes");

  private static final int PRINTED_SAMPLES = 20;

  /** The required values of {@code blockCacheBytes} and {@code writeBufferBytes}. */
  static final long CACHE_BYTES = 64 * MIB;

  static final long WRITE_BUFFER_BYTES = 64 * MIB;

  /**
   * The allowance for other native memory: flush and compaction buffers, open files, fragmentation
   * in up to 16 malloc arenas, and the data of shared libraries.
   */
  private static final long OTHER_BYTES = 128 * MIB;

  private final List<NodeProcess> nodes;
  private final Map<String, Map<String, Long>> peaks = new LinkedHashMap<>(); // guarded by itself
  private final Map<String, List<Long>> outside = new LinkedHashMap<>(); // guarded by peaks
  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final AtomicReference<Optional<Throwable>> failure =
      new AtomicReference<>(Optional.empty());

  MemorySampler(List<NodeProcess> nodes) {
    this.nodes = List.copyOf(nodes);
  }

  void start() {
    var _ = thread.scheduleWithFixedDelay(this::sample, 0, EVERY.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Stops sampling, and waits for the sampler thread to exit. */
  void stop() throws InterruptedException {
    thread.shutdownNow();
    if (!thread.awaitTermination(30, TimeUnit.SECONDS)) {
      throw new AssertionError("a look at the memory does not end");
    }
  }

  private void sample() {
    try {
      nodes.forEach(this::sample);
    } catch (Throwable e) {
      if (!thread.isShutdown()) {
        failure.compareAndSet(Optional.empty(), Optional.of(e));
      }
    }
  }

  private void sample(NodeProcess node) {
    Jvm jvm = ProcessMemory.jvm(node);
    Kernel kernel = ProcessMemory.kernel(node);
    recordPeak(node, "resident", kernel.resident());
    recordPeak(node, "anonymous", kernel.anonymous());
    recordPeak(node, "anonymous without the heap", kernel.anonymous() - jvm.heap());
    recordPeak(node, "JVM beside its heap", jvm.committed() - jvm.heap());
    recordPeak(node, OUTSIDE, kernel.anonymous() - jvm.committed());
    synchronized (peaks) {
      // Stays small: one sample every two seconds, for minutes.
      outside
          .computeIfAbsent(node.id(), id -> new ArrayList<>())
          .add(kernel.anonymous() - jvm.committed());
    }
    AdminPort.metrics(node, METRICS_LIMIT)
        .ifPresent(metrics -> {
          recordPeak(node, "heap in use", metrics, "jvm_memory_used_bytes{area=\"heap\"}");
          STORE.forEach(name -> recordPeak(node, name, metrics, name));
        });
  }

  private void recordPeak(NodeProcess node, String what, Map<String, Double> metrics, String name) {
    Double value = metrics.get(name);
    if (value != null) {
      recordPeak(node, what, value.longValue());
    }
  }

  private void recordPeak(NodeProcess node, String what, long bytes) {
    synchronized (peaks) {
      peaks.computeIfAbsent(node.id(), id -> new LinkedHashMap<>()).merge(what, bytes, Math::max);
    }
  }

  /** Asserts that no sample failed. */
  void assertNoFailures() {
    failure
        .get()
        .ifPresent(thrown -> {
          throw new AssertionError("the memory could not be measured", thrown);
        });
  }

  /** Prints each node's peaks, and its memory outside the JVM over time. */
  void print() {
    synchronized (peaks) {
      peaks.forEach((node, seen) -> {
        StringBuilder line = new StringBuilder(node + " at most, MiB:");
        seen.forEach((what, bytes) -> line.append(" %s %d;".formatted(what, bytes / MIB)));
        System.out.println(line);
      });
      outside.forEach((node, samples) -> {
        StringBuilder line = new StringBuilder(node + " outside the JVM over time, MiB:");
        for (int i = 0; i < PRINTED_SAMPLES; i++) {
          line.append(' ').append(samples.get(i * (samples.size() - 1) / PRINTED_SAMPLES) / MIB);
        }
        System.out.println(line);
      });
    }
  }

  /**
   * Asserts that a node's memory outside the JVM stayed within RocksDB's budget: the block cache
   * plus twice the write buffers, since new ones fill while full ones are flushed.
   *
   * <p>The measure is anonymous resident memory minus the JVM's committed memory. The heap is
   * pre-touched, but other JVM memory may be committed without being resident. RocksDB's usage is
   * therefore underestimated by at most the JVM's non-heap memory, which is printed.
   */
  void assertBounds(NodeProcess node) {
    synchronized (peaks) {
      Map<String, Long> seen = peaks.getOrDefault(node.id(), Map.of());
      assertThat(seen).as("what was measured of %s", node).containsKeys(OUTSIDE, CACHE, MEMTABLES);
      assertThat(seen.get(OUTSIDE))
          .as("bytes of %s outside the JVM", node)
          .isLessThan(CACHE_BYTES + 2 * WRITE_BUFFER_BYTES + OTHER_BYTES);
      assertThat(seen.get(CACHE))
          .as("bytes of %s's block cache", node)
          .isLessThan(CACHE_BYTES + CACHE_BYTES / 8);
      assertThat(seen.get(MEMTABLES))
          .as("bytes of %s's memtables", node)
          .isLessThan(2 * WRITE_BUFFER_BYTES);
    }
  }
}
