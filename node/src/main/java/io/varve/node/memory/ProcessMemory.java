package io.varve.node.memory;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import io.varve.config.ByteSize;
import io.varve.config.CacheSizes;
import io.varve.config.ConfigException;
import io.varve.config.MemoryBudget;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads this process's memory limit and JVM memory settings. */
public final class ProcessMemory {

  /** The environment variable that limits a process's memory on a shared machine. */
  public static final String VARIABLE = "VARVE_MEMORY";

  /** The system property by which the launcher passes {@link MemoryBudget#historyHeap}. */
  public static final String HISTORY_HEAP = "varve.historyHeap";

  private static final Path PROC = Path.of("/proc");

  private static final Pattern ULIMIT = Pattern.compile("Max (address space|data size) +\\d");
  private static final Pattern MEM_TOTAL = Pattern.compile("MemTotal: +(\\d+) kB");

  private static final long MAX_RAFT_RESERVE = 96L << 20;

  private ProcessMemory() {}

  /**
   * Returns the container's or machine's memory in bytes, or {@link #VARIABLE} if that is less.
   *
   * @throws ConfigException if the variable is invalid, or the memory is too small for the server
   */
  public static long limit(ServerKind server, Map<String, String> environment) {
    return limit(server, environment, available());
  }

  static long limit(ServerKind server, Map<String, String> environment, long available) {
    long limit = Math.min(available, wanted(environment));
    if (limit < server.minBytes()) {
      throw new ConfigException(
          "%s needs at least %d MiB of memory, but %s"
              .formatted(
                  server.subject(),
                  server.minBytes() >> 20,
                  available < server.minBytes()
                      ? "its container or machine has "
                          + (available >> 20)
                          + " MiB: raise that limit"
                      : VARIABLE + " is " + environment.get(VARIABLE) + ": raise it"));
    }
    return limit;
  }

  private static long wanted(Map<String, String> environment) {
    String text = environment.getOrDefault(VARIABLE, "").strip();
    if (text.isEmpty()) {
      return Long.MAX_VALUE;
    }
    return ByteSize.parse(text)
        .orElseThrow(() ->
            new ConfigException(
                VARIABLE + ": must be a number of bytes, such as 2GiB, not '" + text + "'"));
  }

  /** Whether {@link #VARIABLE} is set or a container has a memory limit. */
  public static boolean isLimited(Map<String, String> environment) {
    return !environment.getOrDefault(VARIABLE, "").isBlank() || isBelowMachine(available(), PROC);
  }

  /** Whether the machine has more memory than {@code bytes}. */
  static boolean isBelowMachine(long bytes, Path proc) {
    Matcher total = MEM_TOTAL.matcher(readOrEmpty(proc.resolve("meminfo")));
    return total.find() && bytes < Long.parseLong(total.group(1)) * 1_024;
  }

  /** Whether a ulimit or strict overcommit may refuse a heap that fits into physical memory. */
  public static boolean limitsVirtualMemory() {
    return limitsVirtualMemory(PROC);
  }

  static boolean limitsVirtualMemory(Path proc) {
    return ULIMIT.matcher(readOrEmpty(proc.resolve("self/limits"))).find()
        || readOrEmpty(proc.resolve("sys/vm/overcommit_memory")).strip().equals("2");
  }

  private static String readOrEmpty(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      return ""; // Only Linux has these files.
    }
  }

  private static long available() {
    // Respects a container's limit. With cgroup v2, it does not see that of a parent.
    return ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize();
  }

  /**
   * Returns the budget for a server in this JVM.
   *
   * @throws ConfigException if {@link #VARIABLE} is invalid, or the memory is too small
   */
  public static MemoryBudget of(ServerKind server, Map<String, String> environment) {
    long limit = limit(server, environment);
    return server == ServerKind.GATEWAY
        ? MemoryBudget.ofGateway(limit, heap(), direct())
        : ofNode(environment);
  }

  /**
   * Returns the budget for a node in this JVM, however small, so that any command can read a node's
   * configuration.
   *
   * @throws ConfigException if {@link #VARIABLE} is invalid
   */
  public static MemoryBudget ofNode(Map<String, String> environment) {
    long limit = Math.min(available(), wanted(environment));
    return new MemoryBudget(
        limit, heap(), direct(), Long.getLong(HISTORY_HEAP, 0), CacheSizes.NONE);
  }

  /**
   * Keeps client connections from taking the direct memory that replication needs. Ratis has its
   * own copy of Netty, which this does not limit. Has no effect once gRPC's Netty is initialized.
   */
  public static void reserveDirectForRaft() {
    long clients = direct() - Math.min(direct() / 2, MAX_RAFT_RESERVE);
    System.getProperties()
        .putIfAbsent("io.grpc.netty.shaded.io.netty.maxDirectMemory", Long.toString(clients));
  }

  private static long heap() {
    // Runtime.maxMemory() leaves out what a collector keeps free.
    return option("MaxHeapSize");
  }

  /** Returns this JVM's limit on direct buffers, in bytes. */
  public static long direct() {
    long direct = option("MaxDirectMemorySize");
    // 0 means the same limit as the heap.
    return direct == 0 ? heap() : direct;
  }

  private static long option(String name) {
    return Long.parseLong(
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
            .getVMOption(name)
            .getValue());
  }
}
