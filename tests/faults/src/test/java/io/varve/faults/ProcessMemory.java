package io.varve.faults;

import io.varve.testing.processes.NodeProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Measures a node's memory from outside its process, using /proc, native memory tracking ({@code
 * jcmd}) and the GC log. The node must run with {@link #FLAGS}.
 */
final class ProcessMemory {
  /** The JVM flags that the measurements require. */
  static final List<String> FLAGS =
      List.of("-XX:NativeMemoryTracking=summary", "-Xlog:gc:file=gc.log:uptime");

  private static final Pattern COMMITTED =
      Pattern.compile("Total: reserved=\\d+KB, committed=(\\d+)KB");
  private static final Pattern HEAP =
      Pattern.compile("Java Heap \\(reserved=\\d+KB, committed=(\\d+)KB\\)");
  private static final Pattern COLLECTION =
      Pattern.compile(
          "\\[([0-9.]+)s\\] GC\\(\\d+\\) Pause (\\w+).* (\\d+)M->(\\d+)M\\(\\d+M\\) ([0-9.]+)ms");

  private ProcessMemory() {}

  /**
   * Memory usage according to the kernel, in bytes.
   *
   * @param resident the resident set size
   * @param anonymous the part not backed by files: heap, stacks and native allocations
   */
  record Kernel(long resident, long anonymous) {}

  static Kernel kernel(NodeProcess node) {
    try {
      List<String> status =
          Files.readAllLines(Path.of("/proc", String.valueOf(node.pid()), "status"));
      return new Kernel(field(status, "VmRSS:"), field(status, "RssAnon:"));
    } catch (IOException e) {
      throw new AssertionError(node + " is gone\n" + node.logTail(60), e);
    }
  }

  private static long field(List<String> status, String name) {
    return status.stream()
        .filter(line -> line.startsWith(name))
        .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) << 10)
        .findFirst()
        .orElseThrow(() -> new AssertionError("/proc tells no " + name));
  }

  /**
   * Memory committed by the JVM, in bytes. Includes direct buffers, but not RocksDB, which calls
   * malloc directly.
   *
   * @param committed the total
   * @param heap the heap's share
   */
  record Jvm(long committed, long heap) {}

  static Jvm jvm(NodeProcess node) {
    String summary = jcmd(node, "VM.native_memory", "summary");
    return new Jvm(kib(COMMITTED, summary), kib(HEAP, summary));
  }

  /** Returns the anonymous resident bytes that the JVM does not track. */
  static long outside(NodeProcess node) {
    Jvm jvm = jvm(node);
    return kernel(node).anonymous() - jvm.committed();
  }

  private static long kib(Pattern pattern, String text) {
    Matcher matcher = pattern.matcher(text);
    if (!matcher.find()) {
      throw new AssertionError("no " + pattern + " in:\n" + text);
    }
    return Long.parseLong(matcher.group(1)) << 10;
  }

  static void collectGarbage(NodeProcess node) {
    jcmd(node, "GC.run");
  }

  /**
   * Makes malloc return its free memory to the operating system.
   *
   * @return whether the JVM supports this
   */
  static boolean trim(NodeProcess node) {
    return jcmd(node, "help").contains("System.trim_native_heap")
        && !jcmd(node, "System.trim_native_heap").isEmpty();
  }

  /** The flags that the JVM runs with. */
  static String flags(NodeProcess node) {
    return jcmd(node, "VM.flags");
  }

  private static String jcmd(NodeProcess node, String... command) {
    List<String> line = new ArrayList<>();
    line.add(Path.of(System.getProperty("java.home"), "bin", "jcmd").toString());
    line.add(String.valueOf(node.pid()));
    line.addAll(Arrays.asList(command));
    try {
      Process jcmd = new ProcessBuilder(line).redirectErrorStream(true).start();
      String output = new String(jcmd.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
      if (jcmd.waitFor() != 0) {
        throw new AssertionError(line + " failed:\n" + output + node.logTail(60));
      }
      return output;
    } catch (IOException e) {
      throw new AssertionError(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError(e);
    }
  }

  /**
   * One garbage collection.
   *
   * @param uptimeSeconds the JVM's uptime at the collection
   * @param full whether it was a full GC
   * @param leftMib the heap usage afterwards, including garbage that a young GC does not collect
   * @param pauseMillis the stop-the-world pause
   */
  record Collection(double uptimeSeconds, boolean full, long leftMib, double pauseMillis) {}

  /** Parses the GC log. */
  static List<Collection> collections(NodeProcess node) {
    try {
      return Files.readAllLines(node.home().resolve("gc.log")).stream()
          .map(ProcessMemory::collection)
          .flatMap(Optional::stream)
          .toList();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  private static Optional<Collection> collection(String line) {
    Matcher matcher = COLLECTION.matcher(line);
    if (!matcher.find()) {
      return Optional.empty();
    }
    return Optional.of(
        new Collection(
            Double.parseDouble(matcher.group(1)),
            matcher.group(2).equals("Full"),
            Long.parseLong(matcher.group(4)),
            Double.parseDouble(matcher.group(5))));
  }
}
