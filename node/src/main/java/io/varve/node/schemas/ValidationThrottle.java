package io.varve.node.schemas;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Limits each non-default log to half of one thread's time for validation, which runs on network
 * threads that all tenants share. Thread-safe.
 */
final class ValidationThrottle {

  private static final long BURST_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

  /** Caps the charge, so that a process pause or a schema's compilation does not count. */
  private static final long MAX_NANOS_PER_STEP = 200;

  private static final int MAX_LOGS = 16_384;

  private final LongSupplier nanoTime;

  /** By log, the time up to which it has used its share. */
  private final Cache<String, Long> spentUntil =
      CacheBuilder.newBuilder().maximumSize(MAX_LOGS).build();

  ValidationThrottle(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  boolean isExceeded(String log) {
    Long until = spentUntil.getIfPresent(log);
    return until != null && until - nanoTime.getAsLong() > BURST_NANOS;
  }

  /** Runs a validation and charges it to a log. */
  SchemaCheckResult charge(String log, Supplier<SchemaCheckResult> validation) {
    long began = nanoTime.getAsLong();
    SchemaCheckResult result = validation.get();
    if (!log.isEmpty() && result.steps() > 0) {
      long cost = 2 * Math.min(nanoTime.getAsLong() - began, result.steps() * MAX_NANOS_PER_STEP);
      spentUntil
          .asMap()
          .merge(log, began + cost, (until, fresh) -> until - began > 0 ? until + cost : fresh);
    }
    return result;
  }
}
