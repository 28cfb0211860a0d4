package io.varve.client.localfirst;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The open sources that this client may not read: each is left alone for a while. Thread-safe,
 * since an application may want them to be tried at once.
 */
final class Refusals {

  /** How long a source is left alone. */
  static final long NANOS = TimeUnit.SECONDS.toNanos(30);

  private record Refusal(LocalProblem problem, long untilNanos) {}

  private final Map<String, Refusal> bySource = new ConcurrentHashMap<>();

  void add(String source, LocalProblem problem) {
    bySource.put(source, new Refusal(problem, System.nanoTime() + NANOS));
  }

  /** A source may be asked for, whatever was said of it. */
  void remove(String source) {
    bySource.remove(source);
  }

  void removeAll() {
    bySource.clear();
  }

  /** Drops those that are over, and those of sources that are not open any more. */
  void expire(Set<String> open) {
    long now = System.nanoTime();
    bySource.values().removeIf(refusal -> refusal.untilNanos() - now <= 0);
    bySource.keySet().retainAll(open);
  }

  Set<String> sources() {
    return Set.copyOf(bySource.keySet());
  }

  int size() {
    return bySource.size();
  }

  /** What to say of the link: that something is refused, if so. */
  Link linkOr(Link otherwise) {
    Optional<Refusal> any = bySource.values().stream().findFirst();
    return any.map(refusal -> Link.upBut(refusal.problem())).orElse(otherwise);
  }

  /** Why a source is not read; empty = it is. */
  Optional<LocalProblem> of(String source) {
    return Optional.ofNullable(bySource.get(source)).map(Refusal::problem);
  }
}
