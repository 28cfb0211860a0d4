package io.varve.node.monitoring;

import io.grpc.BindableService;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.protobuf.services.HealthStatusManager;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Time;
import io.varve.proto.v1.LogServiceGrpc;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers grpc.health.v1: SERVING while the node is ready, for the whole server ({@code ""}) and
 * for the log's service.
 */
public final class HealthMonitor implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(HealthMonitor.class);
  private static final List<String> SERVICES =
      List.of(HealthStatusManager.SERVICE_NAME_ALL_SERVICES, LogServiceGrpc.SERVICE_NAME);

  private final BooleanSupplier ready;
  private final HealthStatusManager health = new HealthStatusManager();

  private final Job job = new Job("health", Time.SYSTEM);
  private boolean serving;

  private HealthMonitor(BooleanSupplier ready) {
    this.ready = ready;
  }

  /**
   * Starts polling.
   *
   * @param ready the readiness check; must be cheap and non-blocking
   * @param interval the polling interval
   */
  public static HealthMonitor start(BooleanSupplier ready, Duration interval) {
    HealthMonitor monitor = new HealthMonitor(ready);
    monitor.set(ServingStatus.NOT_SERVING);
    monitor.job.every(interval, monitor::look);
    return monitor;
  }

  public BindableService service() {
    return health.getHealthService();
  }

  /** Reports NOT_SERVING permanently. */
  @Override
  public void close() {
    job.stop();
    health.enterTerminalState();
  }

  private void look() {
    boolean now;
    try {
      now = ready.getAsBoolean();
    } catch (RuntimeException e) {
      LOG.warn("The readiness check failed", e);
      now = false;
    }
    if (now != serving) {
      serving = now;
      set(now ? ServingStatus.SERVING : ServingStatus.NOT_SERVING);
    }
  }

  private void set(ServingStatus status) {
    SERVICES.forEach(service -> health.setStatus(service, status));
  }
}
