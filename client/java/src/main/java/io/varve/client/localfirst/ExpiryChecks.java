package io.varve.client.localfirst;

import io.varve.client.localfirst.Gateways.Query;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops events that expired after they were pulled, which a stream does not report. Checks the
 * sources of one stream when it begins, and then at an interval. For the thread that pulls.
 *
 * <p>A key's newest event expires only together with all older events of its source, so one version
 * per source tells which keys are gone.
 */
final class ExpiryChecks {

  private static final Logger LOG = LoggerFactory.getLogger(ExpiryChecks.class);

  /** Leaves time for retries within the five minutes that the manual promises. */
  static final Duration INTERVAL = Duration.ofMinutes(3);

  private static final int RETRIES_PER_INTERVAL = 8;

  private final SyncContext sync;
  private final Set<String> sources;
  private final long intervalNanos;
  private final Queue<String> due = new ArrayDeque<>();
  private long nextRoundNanos = System.nanoTime();

  ExpiryChecks(SyncContext sync, Set<String> sources, Duration interval) {
    this.sync = sync;
    this.sources = sources;
    this.intervalNanos = interval.toNanos();
  }

  /** Checks one source if any is due; returns whether more are. */
  boolean checkNext() throws InterruptedException {
    if (due.isEmpty() && System.nanoTime() - nextRoundNanos >= 0) {
      due.addAll(sources);
      nextRoundNanos = System.nanoTime() + intervalNanos;
    }
    String source = due.poll();
    if (source != null) {
      try {
        check(source);
      } catch (GatewayException e) {
        // The stream reports lasting failures; a healthy one must not end because of this.
        LOG.debug("the expiry check failed, and will be retried", e);
        due.clear();
        nextRoundNanos = System.nanoTime() + intervalNanos / RETRIES_PER_INTERVAL;
      }
    }
    return !due.isEmpty();
  }

  private void check(String source) throws GatewayException, InterruptedException {
    if (!sync.read(ledger -> ledger.sources().holdsUpTo(source, Long.MAX_VALUE))) {
      return;
    }
    Query query = new Query().add("source", source).add("consistency", "local");
    ResponseParser.Fields state = ResponseParser.fields(sync.gateways().get("/v1/source" + query));
    if (state.byName().containsKey("expiredUpToVersion")) {
      UUID log = state.logIdentity();
      long version = state.number("expiredUpToVersion");
      sync.change(ledger -> {
        ledger.sources().expired(log, source, version);
        return true;
      });
    }
  }
}
