package io.varve.node.memory;

import io.varve.config.ConfigException;
import io.varve.config.MemoryBudget;

/**
 * Computes the JVM memory flags of a node or gateway for the launcher, since they cannot be changed
 * after start-up. It is a separate Java program so that the JVM detects the available memory and
 * only {@link MemoryBudget} divides it.
 */
public final class JvmFlags {

  private static final long MIB = 1L << 20;

  /** A gateway needs little at first, and the JVM rejects a user's -Xmx that is below -Xms. */
  private static final long MAX_INITIAL_GATEWAY_HEAP = 128 * MIB;

  private JvmFlags() {}

  /** Prints the flags for "node" or "gateway" on one line. A node's -Xmn comes last. */
  public static void main(String[] args) {
    try {
      System.out.println(of(args[0], ProcessMemory.limit(System.getenv())));
    } catch (ConfigException e) {
      System.err.println("varve: " + e.getMessage());
      System.exit(1);
    }
  }

  static String of(String command, long limit) {
    return switch (command) {
      case "node" -> {
        MemoryBudget node = MemoryBudget.ofNode(limit);
        yield flags(node, node.heap() / 2) + " -Xmn" + mib(node.heap() / 4);
      }
      case "gateway" -> {
        MemoryBudget gateway = MemoryBudget.ofGateway(limit);
        yield flags(gateway, Math.min(MAX_INITIAL_GATEWAY_HEAP, gateway.heap() / 2));
      }
      default -> throw new IllegalArgumentException(command);
    };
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
