package io.varve.gateway.sse;

import io.varve.gateway.http.Caller;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Limits the number of open streams, in total and per client. Thread-safe. */
final class StreamSlots {

  /** The suggested retry delay. Slots free up as users close pages. */
  private static final Duration RETRY = Duration.ofSeconds(5);

  private final int limit;
  private final int limitPerClient;
  private final AtomicInteger taken = new AtomicInteger();
  private final Map<String, Integer> takenByClient = new ConcurrentHashMap<>();

  /**
   * @param limit the total number of slots
   * @param limitPerClient the slots per client; ignored in open mode, where callers are anonymous
   */
  StreamSlots(int limit, int limitPerClient) {
    this.limit = limit;
    this.limitPerClient = limitPerClient;
  }

  /**
   * Acquires a slot and returns its release action, which must run exactly once.
   *
   * @throws ProblemException {@code OVERLOADED} if no slot is free
   */
  Runnable take(Caller caller) {
    if (taken.incrementAndGet() > limit) {
      taken.decrementAndGet();
      throw full("this gateway has too many open streams (limit " + limit + ")");
    }
    if (caller.clientId().isPresent()) {
      String client = caller.clientId().get();
      if (takenByClient.merge(client, 1, Integer::sum) > limitPerClient) {
        giveBack(client);
        taken.decrementAndGet();
        throw full(
            "this client has too many open streams (limit "
                + limitPerClient
                + "); one stream can follow many sources");
      }
    }
    return () -> {
      caller.clientId().ifPresent(this::giveBack);
      taken.decrementAndGet();
    };
  }

  private void giveBack(String client) {
    takenByClient.computeIfPresent(client, (name, count) -> count == 1 ? null : count - 1);
  }

  private static ProblemException full(String detail) {
    return new ProblemException(Problem.of(ProblemCode.OVERLOADED, detail).retryAfter(RETRY));
  }
}
