package io.varve.client.commands;

import io.varve.client.internal.StateContents;
import io.varve.client.internal.text.AccessProbe;
import io.varve.client.internal.text.WarningPerClass;
import io.varve.client.serialization.DecodedEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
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

  private static final String REMEDY =
      "create the initial state inside handle(), or change only copies. If the field holds only a cache or a service, make it transient";
  private static final WarningPerClass SHARED =
      new WarningPerClass(
          LoggerFactory.getLogger(Commands.class),
          "A fold of the command {} starts from an object that has changed since an earlier command used it ({}): "
              + REMEDY);

  /** A check walks the whole state, so checks end when they have cost this much. */
  private static final int MAX_CHECKS = 100;

  private static final int MAX_REMEMBERED = 64;

  static final ClassValue<FoldCheck> OF_COMMAND =
      new ClassValue<>() {
        @Override
        protected FoldCheck computeValue(Class<?> command) {
          return new FoldCheck(command);
        }
      };

  /** An initial object, as its first fold found it. */
  private static final class Initial {
    final Object state;
    final StateContents contents;
    volatile Object lastDecision;
    volatile boolean changedByFold;

    Initial(Object state, StateContents contents, Object decision) {
      this.state = state;
      this.contents = contents;
      this.lastDecision = decision;
    }
  }

  /** Of all command classes, since they may share a constant. Guarded by this class. */
  private static final List<Initial> RECENT = new ArrayList<>();

  /** These stay refused for as long as they are changed. */
  private static final CopyOnWriteArrayList<Initial> REFUSED = new CopyOnWriteArrayList<>();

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
  @SuppressWarnings("ReferenceEquality")
  <S> S fold(
      Object decision,
      S initial,
      BiFunction<? super S, ? super DecodedEvent, ? extends S> step,
      Function<BiFunction<? super S, ? super DecodedEvent, ? extends S>, S> fold) {
    if (initial == null) {
      return fold.apply(step);
    }
    for (Initial refused : REFUSED) {
      if (refused.state == initial) {
        requireUnchanged(refused);
        REFUSED.remove(refused);
      }
    }
    if (checks.get() >= MAX_CHECKS) {
      return fold.apply(step);
    }
    StateContents before = new StateContents(initial);
    Initial first = remember(initial, before, decision);
    if (first.lastDecision != decision) {
      requireUnchanged(first);
      first.lastDecision = decision;
    }
    AccessProbe probe = new AccessProbe();
    AtomicBoolean hasEvents = new AtomicBoolean();
    S result =
        fold.apply((state, event) -> {
          hasEvents.compareAndSet(false, event instanceof DecodedEvent.Known);
          return probe.watch(() -> step.apply(state, event));
        });
    var change = before.change();
    if (change.isPresent()
        && (result == initial || change.get().kind() == StateContents.Kind.OWN_ELEMENTS)) {
      first.changedByFold = true;
    }
    if (hasEvents.get() && !probe.wasAccessed() && change.isEmpty() && initial.equals(result)) {
      NOT_UNWRAPPED.warn(command);
    }
    // A fold without an effect proves nothing, so only its size counts.
    boolean isEvidence =
        change.isPresent() || result != initial || (hasEvents.get() && before.isFrozen());
    checks.addAndGet(before.cost() - (isEvidence ? 0 : 1));
    if (first.lastDecision != decision) {
      requireUnchanged(first);
    }
    return result;
  }

  @SuppressWarnings("ReferenceEquality")
  private static synchronized Initial remember(
      Object state, StateContents contents, Object decision) {
    Initial first =
        RECENT.stream()
            .filter(initial -> initial.state == state)
            .findAny()
            .orElseGet(() -> new Initial(state, contents, decision));
    if (!contents.isFrozen()) {
      RECENT.remove(first);
      RECENT.add(first);
      if (RECENT.size() > MAX_REMEMBERED) {
        RECENT.remove(0);
      }
    }
    return first;
  }

  private void requireUnchanged(Initial initial) {
    Optional<String> change = initial.contents.change().map(StateContents.Change::name);
    if (change.isPresent() && initial.changedByFold) {
      REFUSED.addIfAbsent(initial);
      throw new CommandFailedException(
          command,
          "its fold starts from a %s that an earlier fold has changed (%s): %s"
              .formatted(initial.state.getClass().getName(), change.get(), REMEDY),
          null);
    }
    change.ifPresent(name -> SHARED.warn(command, name));
  }
}
