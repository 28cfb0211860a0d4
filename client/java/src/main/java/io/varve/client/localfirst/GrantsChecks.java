package io.varve.client.localfirst;

import io.varve.client.RetryPolicy;
import io.varve.client.internal.retry.Backoff;
import io.varve.client.localfirst.Gateways.Query;
import io.varve.client.localfirst.ResponseParser.TaggedGrants;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the cached grants current for the duration of one stream, and deletes the copies of sources
 * that the client may no longer read. Pull thread only.
 */
final class GrantsChecks {
  private static final Logger LOG = LoggerFactory.getLogger(GrantsChecks.class);

  private final SyncContext sync;
  private final DeniedSources denied;
  private final RetryPolicy retry;
  private String streamTag;
  private Backoff backoff;
  private long nextNanos = System.nanoTime();
  private boolean due;

  GrantsChecks(SyncContext sync, DeniedSources denied, RetryPolicy retry)
      throws InterruptedException {
    this.sync = sync;
    this.denied = denied;
    this.retry = retry;
    this.backoff = new Backoff(retry);
    this.streamTag = sync.read(ledger -> ledger.grants().tag());
    // An earlier stream may have ended between storing the grants and deleting.
    this.due = !uncovered().isEmpty();
  }

  /** The tag with which the gateway compares the client's grants. */
  String streamTag() {
    return streamTag;
  }

  /** Handles the stream's report of a change. */
  void changed(String tag) {
    streamTag = tag;
    due = true;
    backoff = new Backoff(retry);
    nextNanos = System.nanoTime();
  }

  /** Fetches the grants if that is due; returns whether the stream must be reopened. */
  boolean check() throws InterruptedException {
    if (!due || System.nanoTime() - nextNanos < 0) {
      return false;
    }
    boolean reopen = false;
    long minDelayNanos = 0;
    try {
      Query query = new Query().add("logIdentity", sync.logIdentity());
      TaggedGrants fetched = ResponseParser.grants(sync.gateways().get("/v1/grants" + query));
      // One task, so that an interrupt cannot store the new tag and keep the denials.
      reopen =
          sync.change(
              ledger -> ledger.grants().put(fetched) && denied.removeIf(fetched.grants()::mayRead));
      for (String source : uncovered()) {
        if (isDenied(source)) {
          // The source's position is reset, so this stream must not advance it.
          reopen = true;
          sync.changeDurably(ledger -> {
            ledger.sources().delete(source);
            return true;
          });
        }
      }
      // Poll while the tags differ: the stream would not report a change back to its own.
      due = !fetched.tag().equals(streamTag) || !uncovered().isEmpty();
    } catch (GatewayException e) {
      // Keep the stream: unlike this request, it needs no quorum.
      LOG.debug("the grants check failed, and will be retried", e);
      minDelayNanos = e.retryAfter().toNanos();
    }
    nextNanos = System.nanoTime() + backoff.nextNanos(minDelayNanos);
    return reopen;
  }

  private Set<String> uncovered() throws InterruptedException {
    return sync.read(
        ledger -> ledger.grants().get().map(ledger.sources()::uncovered).orElse(Set.of()));
  }

  private boolean isDenied(String source) throws GatewayException, InterruptedException {
    try {
      var _ = sync.gateways().get("/v1/source" + new Query().add("source", source));
      return false;
    } catch (GatewayException e) {
      if (!e.code().equals("PERMISSION_DENIED")) {
        throw e;
      }
      return true;
    }
  }
}
