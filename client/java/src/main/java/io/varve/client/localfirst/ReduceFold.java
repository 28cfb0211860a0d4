package io.varve.client.localfirst;

import io.varve.client.Event;
import java.util.Collection;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * A fold with an application-supplied reducer. Stores all of the source's events, so that the state
 * can be rebuilt on open even if the reducer has changed.
 */
final class ReduceFold<S> implements Fold<S> {

  private final S initial;
  private final BiFunction<S, LocalEvent, S> reduce;
  private S merged;
  private OptionalLong oldestVersion = OptionalLong.empty();
  private @Nullable LocalBufferException failure;

  ReduceFold(S initial, BiFunction<S, LocalEvent, S> reduce) {
    this.initial = initial;
    this.reduce = reduce;
    this.merged = initial;
  }

  @Override
  public String kind() {
    return "events";
  }

  @Override
  public boolean latestOnly() {
    return false;
  }

  @Override
  public void reset() {
    merged = initial;
    failure = null;
    oldestVersion = OptionalLong.empty();
  }

  @Override
  public void apply(Event event) {
    if (oldestVersion.isEmpty()) {
      oldestVersion = OptionalLong.of(event.version());
    }
    if (failure != null) {
      return;
    }
    try {
      merged = next(merged, LocalEvent.of(event));
    } catch (RuntimeException e) {
      // A reducer bug must not stop other sources or the push loop.
      failure =
          new LocalBufferException(
              "reduce failed at position " + event.position() + " of " + event.source() + ": " + e,
              e);
    }
  }

  @Override
  public OptionalLong oldestVersion() {
    return oldestVersion;
  }

  @Override
  public String keptAs(Event event) {
    return String.format(Locale.ROOT, "%016x", event.position());
  }

  @Override
  public S with(Collection<LocalEvent> overlay) {
    if (failure != null) {
      throw failure;
    }
    S state = merged;
    for (LocalEvent event : overlay) {
      state = next(state, event);
    }
    return state;
  }

  private S next(S state, LocalEvent event) {
    S next = reduce.apply(state, event);
    if (next == null) {
      throw new IllegalStateException("reduce returned null");
    }
    return next;
  }
}
