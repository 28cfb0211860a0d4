package io.varve.node.memory;

import io.varve.config.MemoryBudget;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs a process's memory budget. */
public final class MemoryReport {

  private static final Logger LOG = LoggerFactory.getLogger(MemoryReport.class);

  /** The options from which the JVM derives a heap, but only if none is set. */
  private static final Pattern DERIVES_HEAP =
      Pattern.compile("-XX:(\\w*RAM(Percentage|Fraction)|MaxRAM|ErgoHeapSizeLimit)=.*");

  private MemoryReport() {}

  /** Logs the budget on one line. Then warns of JVM options that have no effect on it. */
  public static void log(MemoryBudget budget) {
    LOG.info("Memory: {}", budget);
    warnOfIgnored(ManagementFactory.getRuntimeMXBean().getInputArguments());
  }

  static void warnOfIgnored(List<String> jvmOptions) {
    if (jvmOptions.stream().noneMatch(option -> option.startsWith("-Xmx"))) {
      return; // Started without the launcher, which always sets it.
    }
    for (String option : jvmOptions) {
      if (DERIVES_HEAP.matcher(option).matches()) {
        LOG.warn(
            "{} has no effect, because the launcher sets the heap. Set VARVE_MEMORY, or -Xmx and -Xms"
                + " in VARVE_SERVER_JAVA_OPTS: docs/configuration.md#jvm-options",
            option);
      }
    }
  }
}
