package io.varve.node.memory;

import io.varve.config.MemoryBudget;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs a process's memory budget. */
public final class MemoryReport {

  private static final Logger LOG = LoggerFactory.getLogger(MemoryReport.class);

  private MemoryReport() {}

  /** Logs the budget on one line, as a warning if it exceeds the limit. */
  public static void log(MemoryBudget budget) {
    if (budget.peak() > budget.limit()) {
      LOG.warn("Memory: this process may exceed the available memory and be killed: {}", budget);
    } else {
      LOG.info("Memory: {}", budget);
    }
  }
}
