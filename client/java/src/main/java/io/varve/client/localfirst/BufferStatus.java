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
  private final AtomicReference<LocalStatus> reported;
  private volatile BufferSnapshot facts;
  private volatile boolean offline;
  private volatile @Nullable LocalProblem fileProblem;

  BufferStatus(BufferSnapshot facts, Listeners<LocalStatus> listeners) {
    this.facts = facts;
    this.listeners = listeners;
    this.reported = new AtomicReference<>(now());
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
  BufferSnapshot facts() {
    return facts;
  }

  void facts(BufferSnapshot now) {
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
        offline ? GatewayConnectivity.UNKNOWN : push.link(),
        offline ? GatewayConnectivity.UNKNOWN : pull.link(),
        Optional.ofNullable(fileProblem));
  }

  static LocalStatus of(
      BufferSnapshot facts,
      GatewayConnectivity push,
      GatewayConnectivity pull,
      Optional<LocalProblem> fileProblem) {
    boolean up =
        push.state() == GatewayConnectivity.State.UP
            || pull.state() == GatewayConnectivity.State.UP;
    boolean down =
        push.state() == GatewayConnectivity.State.DOWN
            || pull.state() == GatewayConnectivity.State.DOWN;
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
    if (!now.equals(reported.getAndSet(now))) {
      listeners.changed(this::now);
    }
  }
}
