package io.varve.node.monitoring;

import io.varve.http.HealthReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A node's liveness and readiness, including during start-up and shutdown. Never blocks, because
 * probes have short timeouts. Thread-safe.
 */
public final class NodeHealth {

  /** The health checks of the current lifecycle phase. */
  private record Serving(
      BooleanSupplier alive,
      Supplier<Optional<String>> notReady,
      Supplier<Optional<String>> aside,
      Supplier<List<String>> remarks) {

    /** Returns a state that is live but not ready. */
    static Serving not(String why) {
      return new Serving(() -> true, () -> Optional.of(why), Optional::empty, List::of);
    }
  }

  private static final Serving STARTING = Serving.not("it is starting: it is opening its store");
  private static final Serving STOPPING = Serving.not("it is shutting down");

  private volatile Serving state = STARTING;

  /** Begins in the starting state. */
  public NodeHealth() {}

  /**
   * Marks the node as serving its API.
   *
   * @param alive whether its components run; false = it needs a restart
   * @param notReady why it is not ready; empty = ready
   * @param aside why it is out of the cluster until its disk recovers; empty = it participates
   * @param remarks warnings for operators that do not affect readiness
   */
  public void serves(
      BooleanSupplier alive,
      Supplier<Optional<String>> notReady,
      Supplier<Optional<String>> aside,
      Supplier<List<String>> remarks) {
    state = new Serving(alive, notReady, aside, remarks);
  }

  /** Marks the node as shutting down. */
  public void stops() {
    state = STOPPING;
  }

  /** Returns the admin port's health checks, by path. */
  public Map<String, Supplier<HealthReport>> checks() {
    return Map.of("/live", this::live, "/ready", this::ready);
  }

  private HealthReport live() {
    String live =
        state.aside().get().map(why -> "live, but it stands aside: " + why).orElse("live");
    return report(live, notLive().map(why -> "not live: " + why));
  }

  private HealthReport ready() {
    List<String> remarks = remarks();
    String ready = remarks.isEmpty() ? "ready" : "ready, but " + String.join("; ", remarks);
    return report(ready, notReady().map(why -> "not ready: " + why));
  }

  private static HealthReport report(String healthy, Optional<String> unhealthy) {
    return new HealthReport(unhealthy.isEmpty(), unhealthy.orElse(healthy));
  }

  /** Returns why the node needs a restart; empty = live. */
  public Optional<String> notLive() {
    try {
      return state.alive().getAsBoolean()
          ? Optional.empty()
          : Optional.of("the append pipeline has failed; see the node's log output");
    } catch (RuntimeException e) {
      return Optional.of("the liveness check failed: " + e);
    }
  }

  /** Returns warnings for operators that do not affect readiness. */
  public List<String> remarks() {
    return state.remarks().get();
  }

  /** Returns why the node should receive no traffic; empty = ready. */
  public Optional<String> notReady() {
    try {
      return state.notReady().get().or(this::notLive);
    } catch (RuntimeException e) {
      return Optional.of("the readiness check failed: " + e);
    }
  }
}
