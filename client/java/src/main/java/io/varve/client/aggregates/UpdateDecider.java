package io.varve.client.aggregates;

import io.varve.client.AppendResult;
import io.varve.client.NewEvent;
import io.varve.client.Share;
import io.varve.client.Timer;
import io.varve.client.commands.RejectedException;
import io.varve.client.commands.Rejection;
import io.varve.client.internal.aggregates.EventFold;
import io.varve.client.internal.aggregates.MutationGuard;
import io.varve.client.internal.aggregates.StateLoader;
import io.varve.client.internal.api.TimerEvents;
import io.varve.client.internal.text.WarningPerClass;
import io.varve.client.serialization.EventCodec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.LoggerFactory;

/**
 * Runs an update's function, and encodes and folds what it returns, without appending. Thread-safe.
 */
final class UpdateDecider<S> {
  private static final WarningPerClass STORED_REJECTION =
      new WarningPerClass(
          LoggerFactory.getLogger(Aggregates.class),
          "{} is a Rejection and also an event type, so an aggregate's update appends it: to reject, remove its @EventType and registration; to append it, do not implement Rejection");

  /** Above any log's limit per append; guards against an infinite iterable. */
  private static final int MAX_EVENTS = 65_536;

  private final Aggregate<S> aggregate;
  private final EventCodec codec;
  private final EventFold<S> fold;
  private final MutationGuard<S> guard;

  UpdateDecider(StateLoader<S> states) {
    this.aggregate = states.aggregate();
    this.fold = states.fold();
    this.codec = fold.codec();
    this.guard = states.guard();
  }

  /**
   * New events, timers and shares.
   *
   * @param after gives the state after the events, once they have committed
   * @param unchanged the state if there are no events
   */
  record Decided<S>(
      List<NewEvent> events,
      List<Timer> timers,
      List<Share> shares,
      Function<AppendResult.Appended, S> after,
      S unchanged) {
    boolean isEmpty() {
      return events.isEmpty() && timers.isEmpty() && shares.isEmpty();
    }
  }

  /**
   * Decides on a state.
   *
   * @param copy folds another object that equals the state before the decision
   * @throws RejectedException if the function returns a rejection
   */
  Decided<S> decide(
      AggregateState<S> before,
      Supplier<S> copy,
      Function<? super S, ? extends Iterable<?>> decide) {
    List<Object> returned =
        guard.watch(
            before.state(),
            decide.getClass(),
            () -> collect(before.source(), decide.apply(before.state())));
    // A domain method often applies its own event, which the fold must not apply a second time.
    S start = guard.isMutable() ? copy.get() : before.state();
    List<NewEvent> events = new ArrayList<>();
    List<Timer> timers = new ArrayList<>(0);
    List<Share> shares = new ArrayList<>(0);
    S state = start;
    for (Object item : returned) {
      if (item instanceof Share share) {
        shares.add(share);
      } else if (item instanceof Timer timer) {
        timers.add(timer);
      } else {
        NewEvent encoded = encode(before.source(), item);
        events.add(encoded);
        // Fold before appending: an event that cannot be folded would make its source unloadable.
        state =
            fold.applyNew(
                state,
                encoded.recordedAt(0, before.version() + events.size(), Instant.now()),
                item);
      }
    }
    S after = state;
    timers.replaceAll(timer -> encodeTimer(before.source(), after, timer));
    guard.requireSeparateStates();
    if (!fold.seesStoredEvents() || events.isEmpty()) {
      return new Decided<>(events, timers, shares, appended -> after, start);
    }
    // Copied now, because a read that fails after the append would hide its success.
    S again = guard.isMutable() ? copy.get() : start;
    return new Decided<>(
        events,
        timers,
        shares,
        appended -> foldCommitted(again, before.version(), events, appended),
        start);
  }

  /** Raw events expose their position and time, which are unknown before the append. */
  private S foldCommitted(
      S start, long version, List<NewEvent> events, AppendResult.Appended appended) {
    S state = start;
    for (int i = 0; i < events.size(); i++) {
      state =
          fold.apply(
              state,
              events
                  .get(i)
                  .recordedAt(appended.firstPosition() + i, version + i + 1, appended.recorded()));
    }
    return state;
  }

  private List<Object> collect(String source, Iterable<?> returned) {
    Objects.requireNonNull(
        returned, "an update's function returned null: return List.of() for no events");
    List<Object> items = new ArrayList<>();
    for (Object item : returned) {
      if (items.size() == MAX_EVENTS) {
        throw new IllegalArgumentException(
            "an update of source '"
                + source
                + "' produced more than "
                + MAX_EVENTS
                + " events: split it");
      }
      if (item instanceof Rejection rejection) {
        if (!isEventType(item.getClass())) {
          throw new RejectedException(rejection);
        }
        STORED_REJECTION.warn(item.getClass());
      }
      items.add(Objects.requireNonNull(item, "event"));
    }
    return items;
  }

  private boolean isEventType(Class<?> type) {
    try {
      var _ = codec.types().idOf(type);
      return true;
    } catch (IllegalArgumentException neitherAnnotatedNorRegistered) {
      return false;
    }
  }

  private Timer encodeTimer(String source, S state, Timer timer) {
    Timer encoded = TimerEvents.encode(timer, source, this::encode);
    encoded
        .newEvent()
        .filter(event -> event.source().equals(source))
        .ifPresent(event -> fold.checkTimerEvent(state, event.type(), timer.event().orElseThrow()));
    return encoded;
  }

  private NewEvent encode(String source, Object event) {
    return codec.encode(source, event).sourceType(aggregate.sourceType()).build();
  }
}
