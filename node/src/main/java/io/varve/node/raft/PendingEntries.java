package io.varve.node.raft;

import io.varve.metrics.Histogram;
import io.varve.node.config.RaftTuning;
import io.varve.node.membership.Replicator.NotAppendedException;
import io.varve.node.membership.Replicator.OutcomeUnknownException;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.ratis.ApplyListener;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.ClientInvocationId;
import org.jspecify.annotations.Nullable;

/**
 * Entries that this process has submitted to Ratis and that have no outcome yet. Outcomes come from
 * the state machine, whatever the node's role by then; Ratis's reply matters only on failure.
 *
 * <p>The client id is random per process and call ids are never reused, since Ratis's retry cache
 * would answer a repeated id with the earlier success. Bounded by {@link
 * RaftTuning#pendingEntries}. Thread-safe.
 */
public final class PendingEntries implements ApplyListener {

  private final ClientId clientId = ClientId.randomId();
  private final AtomicLong callIds = new AtomicLong();
  private final Map<Long, Pending> pending = new ConcurrentHashMap<>();
  private final List<LongConsumer> headListeners = new CopyOnWriteArrayList<>();
  private final AppliedIndexWaiters applied;
  private volatile @Nullable Histogram applyTime;
  private volatile long applyNanosPerAppend;
  private final AtomicLong longestApplyNanos = new AtomicLong();

  static final class Pending {
    private final long callId;
    private final CompletableFuture<List<AppendOutcome>> future = new CompletableFuture<>();
    private volatile boolean logged;

    private Pending(long callId) {
      this.callId = callId;
    }

    boolean isLogged() {
      return logged;
    }

    long callId() {
      return callId;
    }

    CompletableFuture<List<AppendOutcome>> future() {
      return future;
    }
  }

  public PendingEntries(AppliedIndexWaiters applied) {
    this.applied = applied;
  }

  ClientId clientId() {
    return clientId;
  }

  /** Allocates a call id for an administrative request. */
  long nextCallId() {
    return callIds.incrementAndGet();
  }

  Pending add() {
    Pending entry = new Pending(callIds.incrementAndGet());
    pending.put(entry.callId, entry);
    return entry;
  }

  /**
   * Fails an entry that Ratis has rejected or abandoned. Call only after its submission has
   * returned: until then it is unknown whether the entry reached the log.
   */
  void fail(Pending entry, Throwable cause) {
    pending.remove(entry.callId, entry);
    if (entry.logged) {
      entry.future.completeExceptionally(
          new OutcomeUnknownException("the entry was logged but not answered: " + cause, cause));
    } else {
      NotAppendedException e = new NotAppendedException("the entry was not logged: " + cause);
      e.initCause(cause);
      entry.future.completeExceptionally(e);
    }
  }

  /** Fails all entries when the Raft server stops. */
  public void failAll(Throwable cause) {
    pending.values().forEach(entry -> fail(entry, cause));
  }

  /** Resets the applied index because the store is being cleared; reads wait for it to catch up. */
  public void restart() {
    applied.restart();
  }

  /** Completes once this node has applied a Raft index. */
  CompletableFuture<Void> applied(long index) {
    return applied.await(index);
  }

  int size() {
    return pending.size();
  }

  /** Sets the histogram of apply times. Call before the first entry is applied. */
  public void measure(Histogram histogram) {
    applyTime = histogram;
  }

  /** The time per append that applying the last entry with appends took; 0 before the first. */
  public long applyNanosPerAppend() {
    return applyNanosPerAppend;
  }

  /** The longest time that applying an entry has taken since the last call. */
  Duration takeLongestApply() {
    return Duration.ofNanos(longestApplyNanos.getAndSet(0));
  }

  public void addHeadListener(LongConsumer listener) {
    headListeners.add(listener);
  }

  @Override
  public void onLogging(ClientInvocationId id) {
    if (id.getClientId().equals(clientId)) {
      Pending entry = pending.get(id.getLongId());
      if (entry != null) {
        entry.logged = true;
      }
    }
  }

  @Override
  public void onOutcomes(ClientInvocationId id, List<AppendOutcome> outcomes) {
    if (id.getClientId().equals(clientId)) {
      Pending entry = pending.remove(id.getLongId());
      if (entry != null) {
        entry.future.complete(outcomes);
      }
    }
  }

  @Override
  public void onApplyTime(long nanos, int appends) {
    if (appends > 0) {
      applyNanosPerAppend = nanos / appends;
    }
    longestApplyNanos.accumulateAndGet(nanos, Math::max);
    Histogram histogram = applyTime;
    if (histogram != null) {
      histogram.update(nanos);
    }
  }

  @Override
  public void onApplied(long index, long head) {
    applied.onApplied(index);
    for (LongConsumer listener : headListeners) {
      listener.accept(head);
    }
  }
}
