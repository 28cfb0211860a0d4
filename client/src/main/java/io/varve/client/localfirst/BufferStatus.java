package io.varve.client.localfirst;

import io.varve.client.localfirst.LocalStatus.State;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Derives the buffer's status from its file and gateway connections, and notifies listeners of
 * changes. Thread-safe.
 */
final class BufferStatus {

  private final LoopState push = new LoopState(this::mayHaveChanged);
  private final LoopState pull = new LoopState(this::mayHaveChanged);
  private final Listeners<LocalStatus> listeners;
  private final AtomicReference<LocalStatus> told;
  private volatile BufferFacts facts;
  private volatile boolean offline;
  private volatile @Nullable LocalProblem fileProblem;

  BufferStatus(BufferFacts facts, Listeners<LocalStatus> listeners) {
    this.facts = facts;
    this.listeners = listeners;
    this.told = new AtomicReference<>(now());
  }

  LoopState push() {
    return push;
  }

  LoopState pull() {
    return pull;
  }

  Listeners<LocalStatus> listeners() {
    return listeners;
  }

  /** The buffer's state after the last commit. */
  BufferFacts facts() {
    return facts;
  }

  void facts(BufferFacts now) {
    facts = now;
  }

  /** Whether the application is simulating offline mode. */
  boolean isOffline() {
    return offline;
  }

  void offline(boolean now) {
    offline = now;
  }

  /** Records a permanent failure of the buffer file. */
  void fileFailed(LocalProblem problem) {
    fileProblem = problem;
    mayHaveChanged();
  }

  LocalStatus now() {
    return of(
        facts,
        offline ? Link.UNKNOWN : push.link(),
        offline ? Link.UNKNOWN : pull.link(),
        Optional.ofNullable(fileProblem));
  }

  static LocalStatus of(
      BufferFacts facts, Link push, Link pull, Optional<LocalProblem> fileProblem) {
    boolean up = push.state() == Link.State.UP || pull.state() == Link.State.UP;
    boolean down = push.state() == Link.State.DOWN || pull.state() == Link.State.DOWN;
    State state;
    if (facts.rejected() > 0) {
      state = State.REJECTED;
    } else if (!up || down) {
      state = State.OFFLINE;
    } else {
      state = facts.pending() == 0 && facts.caughtUp() ? State.ONLINE : State.SYNCING;
    }
    return new LocalStatus(
        state, facts.pending(), facts.rejected(), fileProblem.or(push::problem).or(pull::problem));
  }

  /** Notifies the listeners if the status has changed since the last notification. */
  void mayHaveChanged() {
    LocalStatus now = now();
    if (!now.equals(told.getAndSet(now))) {
      listeners.changed(this::now);
    }
  }
}
