package io.varve.node.memory;

import io.varve.config.ConfigException;
import io.varve.config.MemoryBudget;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Computes the JVM memory flags of a node or gateway for the launcher, since they cannot be changed
 * after start-up. It is a separate Java program so that the JVM detects the available memory and
 * only {@link MemoryBudget} divides it.
 */
public final class JvmFlags {

  private static final long MIB = 1L << 20;

  /** A gateway needs little at first, and the JVM rejects a user's -Xmx that is below -Xms. */
  private static final long MAX_INITIAL_GATEWAY_HEAP = 128 * MIB;

  /** JVM options that size the memory or choose a collector, and option files, which may do so. */
  private static final Pattern SIZING_OPTION =
      Pattern.compile(
          "-Xm[sx]|(Min|Initial|Max)HeapSize|MaxDirectMemorySize|-XX:\\+Use\\w+GC\\b"
              + "|(^|\\s)@|-XX:(VMOptionsFile|Flags)=");

  private static final Pattern SIZING_KEY =
      Pattern.compile("(?i)(block_?cache|history_?cache|write_?buffer)_?bytes");

  /** A YAML comment. A '#' before a quote may be inside a string, unless it starts the line. */
  private static final Pattern COMMENT = Pattern.compile("(?m)^\\h*#.*|\\h#[^'\"\\r\\n]*$");

  /** How a node's heap is sized. */
  enum Sizing {
    /** No extra heap for the history cache, because it might not fit. */
    BASE,
    /** Other processes may need the memory, so the heap becomes resident only when it is used. */
    SHARED,
    /** The memory is the node's own, so a large heap is resident from the start. */
    DEDICATED
  }

  private JvmFlags() {}

  /**
   * Prints the flags on one line. A node's -Xmn comes last.
   *
   * @param args the operator's JVM options as one string, the launcher's arguments, then "node" or
   *     "gateway"
   */
  public static void main(String[] args) {
    try {
      Sizing sizing = sizing(args[0], List.of(args).subList(1, args.length), System.getenv());
      System.out.println(of(args[args.length - 1], ProcessMemory.limit(System.getenv()), sizing));
    } catch (ConfigException e) {
      System.err.println("varve: " + e.getMessage());
      System.exit(1);
    }
  }

  private static Sizing sizing(
      String jvmOptions, List<String> arguments, Map<String, String> environment) {
    boolean printsHelp = arguments.contains("--help") || arguments.contains("-h");
    if (printsHelp
        || isSizedManually(jvmOptions, arguments, environment)
        || ProcessMemory.limitsVirtualMemory(ProcessMemory.PROC)) {
      return Sizing.BASE;
    }
    return ProcessMemory.isLimited(environment) ? Sizing.DEDICATED : Sizing.SHARED;
  }

  /**
   * Whether explicit sizes may need the memory that a larger heap would take. This searches the
   * configuration, because loading its parser would delay every start.
   */
  static boolean isSizedManually(
      String jvmOptions, List<String> arguments, Map<String, String> environment) {
    if (SIZING_OPTION.matcher(jvmOptions).find()) {
      return true;
    }
    List<String> settings = new ArrayList<>(arguments);
    environment.forEach(
        (name, value) -> {
          if (name.startsWith("VARVE_") && !value.isBlank()) {
            settings.add(name);
          }
        });
    for (int i = 0; i < arguments.size(); i++) {
      boolean isValue = i > 0 && arguments.get(i - 1).equals("--config");
      if (isValue || arguments.get(i).startsWith("--config=")) {
        Path file = Path.of(arguments.get(i).replaceFirst("^--config=", ""));
        if (!Files.isRegularFile(file)) {
          return true; // Only the node may read a pipe.
        }
        try {
          // Without its zero bytes, UTF-16 has the same keys.
          String yaml = Files.readString(file, StandardCharsets.ISO_8859_1).replace("\0", "");
          settings.add(COMMENT.matcher(yaml).replaceAll(""));
        } catch (IOException e) {
          return true; // The node reports the error.
        }
      }
    }
    return settings.stream().anyMatch(SIZING_KEY.asPredicate());
  }

  static String of(String command, long limit, Sizing sizing) {
    return switch (command) {
      case "node" -> {
        MemoryBudget base = MemoryBudget.ofNodeWithBaseHeap(limit);
        MemoryBudget node = sizing == Sizing.BASE ? base : MemoryBudget.ofNode(limit);
        // G1 grows the heap during a pause, which takes 100 ms for gigabytes.
        long initialHeap = node.historyHeap() > 0 ? node.heap() : node.heap() / 2;
        String young = " -Xmn" + mib(base.heap() / 4);
        yield flags(node, initialHeap) + historyFlags(node, base, sizing) + young;
      }
      case "gateway" -> {
        MemoryBudget gateway = MemoryBudget.ofGateway(limit);
        yield flags(gateway, Math.min(MAX_INITIAL_GATEWAY_HEAP, gateway.heap() / 2));
      }
      default -> throw new IllegalArgumentException(command);
    };
  }

  private static String historyFlags(MemoryBudget node, MemoryBudget base, Sizing sizing) {
    if (node.historyHeap() == 0) {
      return "";
    }
    // G1 spreads the old generation's collection over this many pauses, by default eight.
    long pauses = 8 * node.heap() / base.heap();
    // A pause that promotes objects to untouched pages waits for their page faults.
    String preTouch = sizing == Sizing.DEDICATED ? " -XX:+AlwaysPreTouch" : "";
    return String.format(
        Locale.ROOT,
        " -D%s=%d -XX:G1MixedGCCountTarget=%d%s",
        ProcessMemory.HISTORY_HEAP,
        node.historyHeap(),
        pauses,
        preTouch);
  }

  private static String flags(MemoryBudget budget, long initialHeap) {
    return "-Xms"
        + mib(initialHeap)
        + " -Xmx"
        + mib(budget.heap())
        + " -XX:MaxDirectMemorySize="
        + mib(budget.direct());
  }

  private static String mib(long bytes) {
    return bytes / MIB + "m";
  }
}
