package io.varve.client.commands;

import io.varve.client.internal.StateContents;
import java.lang.ref.WeakReference;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Refuses a fold that starts from an object which an earlier decision's fold has changed, such as a
 * mutable constant. Thread-safe.
 */
final class InitialStateCheck {
  /** A check walks the whole state, so it ends after this many folds that had an effect. */
  private static final int MAX_CHECKS = 100;

  static final ClassValue<InitialStateCheck> OF_COMMAND =
      new ClassValue<>() {
        @Override
        protected InitialStateCheck computeValue(Class<?> command) {
          return new InitialStateCheck(command);
        }
      };

  private record Changed(WeakReference<?> state, Object decision, String change) {}

  /** Of all command classes, since they may share a constant. */
  private static final Queue<Changed> CHANGED = new ConcurrentLinkedQueue<>();

  private final Class<?> command;
  private final AtomicInteger checks = new AtomicInteger();

  private InitialStateCheck(Class<?> command) {
    this.command = command;
  }

  /**
   * Runs a fold.
   *
   * @param decision identifies the decision, which may fold several sources into one object
   */
  <S> S fold(Object decision, S initial, Supplier<S> fold) {
    if (initial == null) {
      return fold.get();
    }
    requireUnchanged(decision, initial);
    if (checks.get() >= MAX_CHECKS) {
      return fold.get();
    }
    StateContents before = new StateContents(initial);
    S result = fold.get();
    var change =
        before
            .change()
            .filter(found -> result == initial || found.kind() == StateContents.Kind.OWN_ELEMENTS);
    change.ifPresent(
        what -> CHANGED.add(new Changed(new WeakReference<>(initial), decision, what.name())));
    if (change.isPresent() || result != initial || before.isFrozen()) {
      checks.incrementAndGet();
    }
    requireUnchanged(decision, initial);
    return result;
  }

  private void requireUnchanged(Object decision, Object initial) {
    CHANGED.removeIf(earlier -> earlier.state.get() == null);
    for (Changed earlier : CHANGED) {
      if (earlier.state.get() == initial && earlier.decision != decision) {
        throw new CommandFailedException(
            command,
            "its fold starts from a "
                + initial.getClass().getName()
                + " that an earlier fold has changed ("
                + earlier.change
                + "): create the initial state inside handle(), or change only copies",
            null);
      }
    }
  }
}
