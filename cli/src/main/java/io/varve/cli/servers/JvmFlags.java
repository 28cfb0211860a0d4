package io.varve.cli.servers;

import io.varve.config.CacheSizes;
import io.varve.config.ConfigException;
import io.varve.config.MemoryBudget;
import io.varve.demo.DemoPorts;
import io.varve.node.memory.ProcessMemory;
import io.varve.node.memory.ServerKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import picocli.CommandLine;

/**
 * Computes the memory and collector flags of a server. They cannot be changed after start-up, so
 * the launcher first runs this program, and passes its output on.
 */
public final class JvmFlags {

  private static final long MIB = 1L << 20;

  /** A gateway needs little at first. */
  private static final long MAX_INITIAL_GATEWAY_HEAP = 128 * MIB;

  /**
   * Collecting all of a larger heap stops a node for long. A smaller node cannot fit G1's tables.
   */
  private static final long MIN_G1_HEAP = 1_000 * MIB;

  private JvmFlags() {}

  /**
   * Prints the flags on one line.
   *
   * @param args the {@link ServerKind} in lower case, the two parts of {@link JvmOptions}, then the
   *     launcher's own
   */
  public static void main(String[] args) {
    Map<String, String> environment = System.getenv();
    JvmOptions options = new JvmOptions(args[1], args[2]);
    try {
      ServerKind server = ServerKind.valueOf(args[0].toUpperCase(Locale.ROOT));
      long limit = ProcessMemory.limit(server, environment);
      List<String> flags =
          switch (server) {
            case NODE ->
                ofNode(
                    limit,
                    options,
                    cacheSizes(List.of(args).subList(3, args.length), environment)
                        .filter(sizes -> !ProcessMemory.limitsVirtualMemory()),
                    ProcessMemory.isLimited(environment));
            case GATEWAY -> ofGateway(limit, options);
            case DEV -> ofNodesAndGateway(1, limit, options);
            case DEMO -> ofNodesAndGateway(DemoPorts.NODES, limit, options);
          };
      System.out.println(String.join(" ", flags));
    } catch (ConfigException e) {
      System.err.println("varve: " + e.getMessage());
      System.exit(1);
    }
  }

  /**
   * Reads a node's sizes. Empty if that is impossible, or if the node will only print a message.
   */
  static Optional<CacheSizes> cacheSizes(List<String> arguments, Map<String, String> environment) {
    if (arguments.contains("--help") || arguments.contains("-h")) {
      return Optional.empty();
    }
    NodeConfigOptions config = new NodeConfigOptions();
    try {
      new CommandLine(config)
          .setExpandAtFiles(false)
          .setUnmatchedArgumentsAllowed(true)
          .parseArgs(arguments.toArray(String[]::new));
      return config.cacheSizes(environment);
    } catch (CommandLine.ParameterException | ConfigException e) {
      return Optional.empty(); // The node reports the error.
    }
  }

  /**
   * Returns a node's flags.
   *
   * @param sizes empty if the heap must not be enlarged for the history cache
   * @param dedicated whether the memory is the node's own, so that it may all be resident
   */
  static List<String> ofNode(
      long limit, JvmOptions options, Optional<CacheSizes> sizes, boolean dedicated) {
    MemoryBudget base = MemoryBudget.ofNodeWithBaseHeap(limit);
    long direct = options.direct().orElse(base.direct());
    MemoryBudget node =
        new MemoryBudget(limit, base.heap(), direct, 0, sizes.orElse(CacheSizes.NONE));
    if (sizes.isPresent()
        && !options.mayLimitHeap()
        && options.collector().orElse("G1").equals("G1")) {
      node = node.withHistoryHeap();
    }
    long heap = heap(node, options);
    // G1 grows the heap during a pause, which takes 100 ms for gigabytes.
    long initial = node.historyHeap() > 0 ? heap : Math.min(heap, base.heap()) / 2;
    List<String> flags = new ArrayList<>(sizeFlags(initial, heap, direct));
    flags.add("-D" + ProcessMemory.HISTORY_HEAP + "=" + node.historyHeap());
    if (dedicated && options.initialHeap().orElse(initial) == heap && node.historyHeap() > 0) {
      // A pause that promotes objects to untouched pages waits for their page faults.
      flags.add("-XX:+AlwaysPreTouch");
    }
    if (options.collector().isEmpty()) {
      // By the memory, not by -Xmx: a file of options may name the collector that this gives.
      flags.addAll(
          base.heap() < MIN_G1_HEAP
              ? List.of("-XX:+UseParallelGC", "-Xmn" + mib(Math.min(heap, base.heap()) / 4))
              : g1(heap));
      flags.add("-XX:MetaspaceSize=128m"); // spares two full collections at the start
    }
    return flags;
  }

  private static List<String> g1(long heap) {
    return List.of(
        "-XX:+UseG1GC",
        // Pauses grow with the young generation, since the Raft log's cache survives them.
        "-Xmn24m",
        "-XX:MaxTenuringThreshold=1",
        // That generation is whole regions, which G1 would make larger above 8 GiB. 0 is its
        // default.
        "-XX:G1HeapRegionSize=" + (heap > 8_192 * MIB ? "4m" : "0"),
        // The old generation's collection is spread over this many pauses, by default eight.
        "-XX:G1MixedGCCountTarget=" + Math.max(8, heap / (128 * MIB)),
        // A node unloads no classes, and looking for some is the longest of its pauses.
        "-XX:-ClassUnloadingWithConcurrentMark");
  }

  static List<String> ofGateway(long limit, JvmOptions options) {
    MemoryBudget gateway = MemoryBudget.ofGateway(limit);
    long heap = heap(gateway, options);
    return sizeFlags(Math.min(MAX_INITIAL_GATEWAY_HEAP, heap / 2), heap, gateway.direct());
  }

  static List<String> ofNodesAndGateway(int nodes, long limit, JvmOptions options) {
    MemoryBudget shared = MemoryBudget.ofNodesAndGateway(nodes, limit);
    List<String> flags =
        new ArrayList<>(sizeFlags(shared.heap() / 8, shared.heap(), shared.direct()));
    if (options.collector().isEmpty() && shared.heap() < MIN_G1_HEAP) {
      flags.add("-XX:+UseSerialGC");
    }
    return flags;
  }

  /** The JVM refuses an initial heap above the maximum. */
  private static long heap(MemoryBudget budget, JvmOptions options) {
    return options.maxHeap().orElse(Math.max(budget.heap(), options.initialHeap().orElse(0L)));
  }

  private static List<String> sizeFlags(long initial, long heap, long direct) {
    return List.of(
        "-Xms" + mib(initial), "-Xmx" + mib(heap), "-XX:MaxDirectMemorySize=" + mib(direct));
  }

  /** Rounds up, so that the maximum heap is never below the operator's initial one. */
  private static String mib(long bytes) {
    return (bytes + MIB - 1) / MIB + "m";
  }
}
