package io.varve.client.localfirst;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/**
 * The open sources that this client may not read, each with a retry time. Thread-safe, because the
 * application can force an immediate retry.
 */
final class DeniedSources {

  /** The delay before a denied source is retried. */
  static final long NANOS = TimeUnit.SECONDS.toNanos(30);

  private record Refusal(LocalProblem problem, long untilNanos) {}

  private final Map<String, Refusal> bySource = new ConcurrentHashMap<>();

  void add(String source, LocalProblem problem) {
    bySource.put(source, new Refusal(problem, System.nanoTime() + NANOS));
  }

  void remove(String source) {
    bySource.remove(source);
  }

  /** Returns whether a denial was removed. */
  boolean removeIf(Predicate<String> isReadable) {
    return bySource.keySet().removeIf(isReadable);
  }

  void removeAll() {
    bySource.clear();
  }

  /** Drops expired denials and those of closed sources. */
  void expire(Set<String> open) {
    long now = System.nanoTime();
    bySource.values().removeIf(refusal -> refusal.untilNanos() - now <= 0);
    bySource.keySet().retainAll(open);
  }

  boolean isRetryDue() {
    long now = System.nanoTime();
    return bySource.values().stream().anyMatch(refusal -> refusal.untilNanos() - now <= 0);
  }

  Set<String> sources() {
    return Set.copyOf(bySource.keySet());
  }

  int size() {
    return bySource.size();
  }

  /** Returns a link state that reports a denial, or {@code otherwise} if there is none. */
  GatewayConnectivity linkOr(GatewayConnectivity otherwise) {
    Optional<Refusal> any = bySource.values().stream().findFirst();
    return any.map(refusal -> GatewayConnectivity.upBut(refusal.problem())).orElse(otherwise);
  }

  Optional<LocalProblem> of(String source) {
    return Optional.ofNullable(bySource.get(source)).map(Refusal::problem);
  }
}
