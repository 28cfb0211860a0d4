package io.varve.gateway.sse;

import io.varve.testing.Eventually;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** A pull-based SSE client. */
public interface SseClient extends AutoCloseable {

  /** Waits up to a minute for the next message. Returns empty at the end of the stream. */
  Optional<SseMessage> poll();

  /** Aborts the stream. */
  @Override
  void close();

  /** Returns the next message, and fails if the stream has ended. */
  default SseMessage next() {
    return poll().orElseThrow(() -> new AssertionError("the stream has ended"));
  }

  /** Skips to the next message with this event name. */
  default SseMessage next(String event) {
    return until(said -> said.event().equals(event)).orElseThrow(() -> new AssertionError(event));
  }

  /** Skips to the first matching message. Returns empty if the stream ends first. */
  default Optional<SseMessage> until(Predicate<SseMessage> wanted) {
    long begin = System.nanoTime();
    for (Optional<SseMessage> said = poll(); said.isPresent(); said = poll()) {
      if (wanted.test(said.get())) {
        return said;
      }
      if (System.nanoTime() - begin > Eventually.TIMEOUT.toNanos()) {
        throw new AssertionError(
            "not within " + Eventually.TIMEOUT + "; the last was " + said.get());
      }
    }
    return Optional.empty();
  }

  /** The positions of the next events. */
  default List<Long> positions(int count) {
    List<Long> positions = new ArrayList<>();
    while (positions.size() < count) {
      positions.add(next("message").position());
    }
    return positions;
  }

  /** Reads all messages until the stream ends. */
  default List<SseMessage> rest() {
    List<SseMessage> rest = new ArrayList<>();
    for (Optional<SseMessage> said = poll(); said.isPresent(); said = poll()) {
      rest.add(said.get());
    }
    return rest;
  }
}
