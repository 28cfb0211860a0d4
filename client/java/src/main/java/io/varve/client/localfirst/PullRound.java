package io.varve.client.localfirst;

import io.varve.client.RetryPolicy;
import io.varve.client.localfirst.Gateways.Query;
import io.varve.sources.Intents;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Pulls the open sources: pages through lagging ones, then follows all on one event stream. Used by
 * one thread.
 */
final class PullRound implements SyncLoop.Round {

  /** A stream that lasted this long counts as a success and resets the backoff. */
  private static final long GOOD_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final String MISSING = "EVENTS_MISSING";

  private final SyncContext sync;
  private final LoopState loop;
  private final Duration silence;
  private final Duration expiryInterval;
  private final RetryPolicy retry;
  private final PulledPages pages;
  private final DeniedSources refusals = new DeniedSources();
  private final PulledStream.Streak streak = new PulledStream.Streak();
  private volatile boolean watchesGrants;

  /** Uses {@code silence} as the streams' idle timeout. */
  PullRound(
      SyncContext sync,
      LoopState loop,
      Duration silence,
      Duration expiryInterval,
      RetryPolicy retry) {
    this.sync = sync;
    this.loop = loop;
    this.silence = silence;
    this.expiryInterval = expiryInterval;
    this.retry = retry;
    this.pages = new PulledPages(sync);
  }

  /** Clears a source's read denial so that it is requested again. Callable from any thread. */
  void admit(String source) {
    refusals.remove(source);
  }

  /** Returns why reading a source is denied, if it is. Callable from any thread. */
  Optional<LocalProblem> refusal(String source) {
    return refusals.of(source);
  }

  /** Clears all read denials. Callable from any thread. */
  void admitAll() {
    refusals.removeAll();
  }

  /** Keeps a stream open from now on, even without a source. Callable from any thread. */
  void watchGrants() {
    if (!watchesGrants) {
      watchesGrants = true;
      loop.signal().raise();
    }
  }

  @Override
  public void perform(long seen) throws GatewayException, InterruptedException {
    Map<String, PullCursor> open = sync.read(PullRound::open);
    refusals.expire(open.keySet());
    open.keySet().removeAll(refusals.sources());
    if (open.isEmpty() && refusals.size() == 0 && !watchesGrants) {
      loop.link(refusals.linkOr(GatewayConnectivity.UNKNOWN));
      loop.signal().await(seen, TimeUnit.HOURS.toNanos(1));
    } else if (catchUp(open)) {
      stream(sync.read(PullRound::open), open.keySet());
    }
  }

  private static Map<String, PullCursor> open(BufferState ledger) {
    Map<String, PullCursor> open = new TreeMap<>();
    for (LocalSourceState<?> source : ledger.sources().all()) {
      open.put(source.name(), new PullCursor(source.position(), source.fold().latestOnly()));
    }
    return open;
  }

  // --- pages ---

  /** Brings all sources to about the same position; returns false if the round must restart. */
  private boolean catchUp(Map<String, PullCursor> open)
      throws GatewayException, InterruptedException {
    long newest = open.values().stream().mapToLong(PullCursor::position).max().orElse(0);
    for (Map.Entry<String, PullCursor> entry : open.entrySet()) {
      PullCursor followed = entry.getValue();
      if (followed.position() == 0 || followed.position() < newest) {
        if (!catchUp(entry.getKey(), followed, newest)) {
          return false;
        }
      }
    }
    return true;
  }

  private boolean catchUp(String source, PullCursor followed, long newest)
      throws GatewayException, InterruptedException {
    try {
      boolean reload =
          followed.latestOnly() && (followed.position() == 0 || followed.isTooFarBehind(newest));
      return reload ? pages.latest(source) : pull(source, followed);
    } catch (GatewayException e) {
      if (!refusesSource(e)) {
        return changedLog(e);
      }
      // One denied source must not block the others.
      refusals.add(source, e.problem());
      loop.link(GatewayConnectivity.upBut(e.problem()));
      return false;
    }
  }

  private boolean pull(String source, PullCursor followed)
      throws GatewayException, InterruptedException {
    try {
      return pages.events(source, followed.position());
    } catch (GatewayException e) {
      if (!e.code().equals(MISSING)) {
        throw e;
      }
      return pages.reload(source, followed.latestOnly());
    }
  }

  /** Whether the error denies a source, rather than being temporary or about the client. */
  private static boolean refusesSource(GatewayException e) {
    return e.status() == 400 || e.code().equals("PERMISSION_DENIED");
  }

  private boolean changedLog(GatewayException e) throws GatewayException, InterruptedException {
    if (!e.code().equals("LOG_IDENTITY_MISMATCH")) {
      throw e;
    }
    sync.changeLog(sync.logIdentity());
    return false;
  }

  // --- the stream ---

  private void stream(Map<String, PullCursor> open, Set<String> names)
      throws GatewayException, InterruptedException {
    open.keySet().retainAll(names);
    GrantsChecks grants = new GrantsChecks(sync, refusals, retry);
    long began = System.nanoTime();
    PulledStream stream = new PulledStream(sync, loop, pages, refusals, streak, silence, open);
    String path = "/v1/stream" + query(open).add("grants", grants.streamTag());
    try (ByteQueue body = sync.gateways().stream(path)) {
      stream.follow(body, new ExpiryChecks(sync, open.keySet(), expiryInterval), grants);
    } catch (GatewayException e) {
      ended(open, e, System.nanoTime() - began, stream.retryMillis());
    } finally {
      // Do not wait: the thread may have been interrupted.
      sync.changeLater(ledger -> ledger.sources().notCaughtUp());
    }
  }

  private Query query(Map<String, PullCursor> open) throws InterruptedException {
    Query query = new Query().add("logIdentity", sync.logIdentity());
    if (open.isEmpty()) {
      // A stream for grants alone still needs a source, and every client may read its verdicts.
      return query.add("source", Intents.VERDICT_SOURCES + sync.clientId()).add("after", "head");
    }
    open.keySet().forEach(source -> query.add("source", source));
    return query.add(
        "after", open.values().stream().mapToLong(PullCursor::position).min().orElseThrow());
  }

  private void ended(Map<String, PullCursor> open, GatewayException e, long nanos, long retryMillis)
      throws GatewayException, InterruptedException {
    if (e.code().equals("LOG_IDENTITY_MISMATCH")) {
      changedLog(e);
      return;
    }
    if (e.code().equals(MISSING)) {
      // Paged reads identify the affected source.
      for (Map.Entry<String, PullCursor> entry : sync.read(PullRound::open).entrySet()) {
        if (open.containsKey(entry.getKey()) && !catchUp(entry.getKey(), entry.getValue(), 0)) {
          break;
        }
      }
      return;
    }
    if (refusesSource(e)) {
      refuse(open, e);
      return;
    }
    sync.gateways().rotate();
    if (nanos < GOOD_NANOS) {
      throw e;
    }
    loop.link(GatewayConnectivity.down(e.problem()));
    // Other clients were disconnected too: add jitter to avoid a reconnect storm.
    Thread.sleep(ThreadLocalRandom.current().nextLong(1 + retryMillis));
  }

  /** Finds the sources that caused the stream to be denied. */
  private void refuse(Map<String, PullCursor> open, GatewayException e)
      throws GatewayException, InterruptedException {
    int before = refusals.size();
    for (Map.Entry<String, PullCursor> entry : open.entrySet()) {
      if (!catchUp(entry.getKey(), entry.getValue(), Long.MAX_VALUE) && refusals.size() == before) {
        return;
      }
    }
    if (refusals.size() == before) {
      throw e;
    }
  }
}
