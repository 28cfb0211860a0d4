package io.varve.client.commands;

import io.varve.client.internal.StateContents;
import io.varve.client.serialization.DecodedEvent;
import io.varve.client.text.AccessProbe;
import io.varve.client.text.WarningPerClass;
import java.lang.ref.WeakReference;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.slf4j.LoggerFactory;

/**
 * Checks a command's first folds. Refuses one that starts from an object which an earlier
 * decision's fold has changed, such as a mutable constant, and warns of one that never unwraps its
 * events. Thread-safe.
 */
final class FoldCheck {
  private static final WarningPerClass NOT_UNWRAPPED =
      new WarningPerClass(
          LoggerFactory.getLogger(Commands.class),
          "A fold of the command {} ignores its events. Unlike an aggregate's, it gets each as a DecodedEvent: unwrap it with event.as(Type.class). To only collect the events, use decision.events");

  /** A check walks the whole state, so it ends after this many folds that had an effect. */
  private static final int MAX_CHECKS = 100;

  static final ClassValue<FoldCheck> OF_COMMAND =
      new ClassValue<>() {
        @Override
        protected FoldCheck computeValue(Class<?> command) {
          return new FoldCheck(command);
        }
      };

  private record Changed(WeakReference<?> state, Object decision, String change) {}

  /** Of all command classes, since they may share a constant. */
  private static final Queue<Changed> CHANGED = new ConcurrentLinkedQueue<>();

  private final Class<?> command;
  private final AtomicInteger checks = new AtomicInteger();

  private FoldCheck(Class<?> command) {
    this.command = command;
  }

  /**
   * Runs a fold.
   *
   * @param decision identifies the decision, which may fold several sources into one object
   * @param fold reads the events, and applies a step to each
   */
  <S> S fold(
      Object decision,
      S initial,
      BiFunction<? super S, ? super DecodedEvent, ? extends S> step,
      Function<BiFunction<? super S, ? super DecodedEvent, ? extends S>, S> fold) {
    if (initial == null) {
      return fold.apply(step);
    }
    requireUnchanged(decision, initial);
    if (checks.get() >= MAX_CHECKS) {
      return fold.apply(step);
    }
    StateContents before = new StateContents(initial);
    AccessProbe probe = new AccessProbe();
    AtomicBoolean hasEvents = new AtomicBoolean();
    S result =
        fold.apply(
            (state, event) -> {
              hasEvents.compareAndSet(false, event instanceof DecodedEvent.Known);
              return probe.watch(() -> step.apply(state, event));
            });
    var change =
        before
            .change()
            .filter(found -> result == initial || found.kind() == StateContents.Kind.OWN_ELEMENTS);
    change.ifPresent(
        what -> CHANGED.add(new Changed(new WeakReference<>(initial), decision, what.name())));
    if (hasEvents.get() && !probe.wasAccessed() && change.isEmpty() && initial.equals(result)) {
      NOT_UNWRAPPED.warn(command);
    }
    if (change.isPresent() || result != initial || (hasEvents.get() && before.isFrozen())) {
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
