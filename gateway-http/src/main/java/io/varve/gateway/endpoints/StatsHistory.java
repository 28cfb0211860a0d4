package io.varve.gateway.endpoints;

import com.linecorp.armeria.common.CommonPools;
import io.varve.client.internal.json.Json;
import io.varve.gateway.http.HttpResponses;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Samples statistics in the background and keeps the last ten minutes. Thread-safe. */
final class StatsHistory implements AutoCloseable {
  private static final int EVERY_SECONDS = 5;
  private static final int KEPT = 120;

  private final Deque<String> samples = new ArrayDeque<>();
  private final Future<?> timer;

  /** Starts sampling. A failed sample leaves a gap. */
  StatsHistory(Supplier<CompletableFuture<String>> stats) {
    timer =
        CommonPools.blockingTaskExecutor()
            .scheduleAtFixedRate(
                () -> {
                  var _ = stats.get().thenAccept(this::keep);
                },
                EVERY_SECONDS,
                EVERY_SECONDS,
                TimeUnit.SECONDS);
  }

  private synchronized void keep(String sample) {
    if (samples.size() == KEPT) {
      samples.removeFirst();
    }
    samples.addLast(sample);
  }

  /** Returns all samples, oldest first. */
  synchronized String json(UUID identity) {
    return Json.object(out -> {
      out.writeStringProperty("at", Json.time(Instant.now()));
      out.writeArrayPropertyStart("samples");
      for (String sample : samples) {
        out.writeRawValue(HttpResponses.withIdentity(identity, sample));
      }
      out.writeEndArray();
    });
  }

  @Override
  public void close() {
    timer.cancel(false);
  }
}
