package io.varve.spring;

import io.varve.client.PermissionDeniedException;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

/**
 * Connects at startup, so that the first request is not delayed. Starts before web servers and
 * other beans in the default phase.
 */
final class VarveWarmUp implements SmartLifecycle {

  private static final Logger LOG = LoggerFactory.getLogger(VarveWarmUp.class);

  private final VarveClient client;
  private final VarveProperties.WarmUp settings;
  private final List<String> target;
  private volatile boolean running;

  VarveWarmUp(VarveClient client, VarveProperties properties) {
    this.client = client;
    this.settings = properties.warmUp();
    this.target = properties.target();
  }

  @Override
  public void start() {
    running = true;
    Duration timeout = settings.timeout();
    if (timeout.isZero()) {
      return;
    }
    CompletableFuture<?> connected = client.connectAsync();
    try {
      connected.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException late) {
      unavailable("no response within varve.warm-up.timeout, " + timeout, late);
      // The client reports the cause at its own deadline.
      var _ =
          connected.whenComplete((done, failure) -> {
            if (failure != null && running) {
              LOG.warn("The Varve cluster is still not available: {}", failure.getMessage());
            }
          });
    } catch (ExecutionException failed) {
      Throwable cause = failed.getCause() == null ? failed : failed.getCause();
      // A token for other logs has connected all the same.
      if (!(cause instanceof PermissionDeniedException)) {
        unavailable(String.valueOf(cause.getMessage()), cause);
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      unavailable("interrupted", interrupted);
    }
  }

  private void unavailable(String failure, Throwable cause) {
    String why =
        failure + "; varve.target, whose default is the demo, is " + String.join(",", target);
    if (settings.required()) {
      throw new IllegalStateException(
          "the Varve cluster is not available, and varve.warm-up.required is true: " + why, cause);
    }
    LOG.warn("Started without the Varve cluster, which is not available yet: {}", why);
  }

  @Override
  public void stop() {
    running = false;
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  /** Lower phases start first; Spring's own are near the maximum. */
  @Override
  public int getPhase() {
    return 0;
  }
}
