package io.varve.node.pipeline;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.varve.node.pipeline.PipelineAnswer.NotAppended;
import io.varve.node.pipeline.PipelineAnswer.Reason;
import io.varve.node.scheduling.Time;
import io.varve.sources.LogNames;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/** Enforces the quotas of non-default logs. Keeps no state for idle logs. Thread-safe. */
final class LogQuotas {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  /** About a rejected caller's retry delay, so that it can make up for the wait. */
  private static final long BURST = SECOND / 4;

  private static final int MAX_KEPT = 16_384;

  /** Guarded by itself. */
  private static final class Use {
    /** The time up to which admitted appends have consumed the rate limit. */
    long spentUntil;

    long measureAt;
    long bytes;
    LogQuota quota = LogQuota.NONE;

    Use(long now) {
      spentUntil = now;
      measureAt = now;
    }
  }

  private final Function<String, LogQuota> quotaOf;
  private final ToLongFunction<String> bytesOf;
  private final LoadingCache<String, Use> uses;
  private final Time time;

  LogQuotas(Function<String, LogQuota> quotaOf, ToLongFunction<String> bytesOf, Time time) {
    this.quotaOf = quotaOf;
    this.bytesOf = bytesOf;
    this.time = time;
    this.uses =
        CacheBuilder.newBuilder()
            .maximumSize(MAX_KEPT)
            .expireAfterAccess(Duration.ofMinutes(1))
            .build(CacheLoader.from(() -> new Use(time.nanoTime())));
  }

  /**
   * Charges an append to its log's quota, or returns the rejection.
   *
   * @param exemptFromSize whether only the rate limit applies
   */
  Optional<NotAppended> admit(String log, boolean exemptFromSize) {
    if (LogNames.isDefault(log)) {
      return Optional.empty();
    }
    Use use = uses.getUnchecked(log);
    synchronized (use) {
      long now = time.nanoTime();
      if (now - use.measureAt >= 0) {
        use.quota = quotaOf.apply(log);
        use.bytes = use.quota.bytes() > 0 ? bytesOf.applyAsLong(log) : 0;
        use.measureAt = now + SECOND;
      }
      LogQuota quota = use.quota;
      if (use.bytes > quota.bytes() && !exemptFromSize) {
        return refused(
            Reason.STORAGE_FULL,
            log,
            "has " + use.bytes + " bytes; its quota allows " + quota.bytes());
      }
      if (quota.appendsPerSecond() > 0) {
        long ahead = Math.max(0, use.spentUntil - now);
        if (ahead >= BURST) {
          return refused(
              Reason.OVERLOADED,
              log,
              "exceeds its quota of appends per second: " + quota.appendsPerSecond());
        }
        use.spentUntil = now + ahead + SECOND / quota.appendsPerSecond();
      }
      return Optional.empty();
    }
  }

  private static Optional<NotAppended> refused(Reason reason, String log, String why) {
    return Optional.of(new NotAppended(reason, "the log \"" + log + "\" " + why));
  }
}
