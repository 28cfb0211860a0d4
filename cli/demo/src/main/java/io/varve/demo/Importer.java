package io.varve.demo;

import static io.varve.demo.StepFailedException.check;

import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.AppendResult.Appended;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.client.internal.tools.OrderedAppends;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Appends a history concurrently. Each append expects the exact version of every source it touches.
 * Not thread-safe.
 */
final class Importer {
  private static final int IN_FLIGHT = 256;

  /** The limit per append; a commit that touches more sources is appended unconditionally. */
  private static final int MAX_CONDITIONS = 64;

  private final VarveClient client;
  private final AcknowledgedDigests ledger;
  private final boolean emptyLog;
  private final Map<String, Long> versions = new HashMap<>();

  /** {@code emptyLog} is whether the log was empty when the demo started. */
  Importer(VarveClient client, AcknowledgedDigests ledger, boolean emptyLog) {
    this.client = client;
    this.ledger = ledger;
    this.emptyLog = emptyLog;
  }

  /** How much was appended, and how fast. */
  record Tally(long appends, long events, double seconds) {
    long eventsPerSecond() {
      return Math.round(events / Math.max(seconds, 1e-3));
    }

    long appendsPerSecond() {
      return Math.round(appends / Math.max(seconds, 1e-3));
    }
  }

  /** Appends the history and waits until it has committed. */
  Tally run(Iterator<List<NewEvent>> history) {
    OrderedAppends appends = new OrderedAppends(client, IN_FLIGHT);
    AtomicReference<Throwable> failure = new AtomicReference<>();
    long count = 0;
    long events = 0;
    long begin = System.nanoTime();
    while (history.hasNext() && failure.get() == null) {
      List<NewEvent> together = history.next();
      List<byte[]> digests = AcknowledgedDigests.digests(together);
      var _ =
          appends
              .append(conditional(together))
              .thenAccept(result -> ledger.committed(committed(result), digests))
              .whenComplete((nothing, error) -> {
                if (error != null) {
                  failure.compareAndSet(null, error);
                }
              });
      count++;
      events += together.size();
    }
    appends.await();
    Throwable error = failure.get();
    if (error != null) {
      throw new StepFailedException(
          "an append failed during the import: "
              + (error instanceof CompletionException ? error.getCause() : error));
    }
    return new Tally(count, events, (System.nanoTime() - begin) / 1e9);
  }

  private AppendRequest conditional(List<NewEvent> events) {
    Map<String, Long> expected = new LinkedHashMap<>();
    for (NewEvent event : events) {
      long version = versions.computeIfAbsent(event.source(), this::version);
      expected.putIfAbsent(event.source(), version);
      versions.put(event.source(), version + 1);
    }
    AppendRequest.Builder append = AppendRequest.builder().events(events);
    if (expected.size() <= MAX_CONDITIONS) {
      expected.forEach(append::expectVersion);
    }
    return append.build();
  }

  private long version(String source) {
    return emptyLog ? 0 : client.version(source);
  }

  private static Appended committed(AppendResult result) {
    check(result instanceof Appended, "an append conflicted during the import: " + result);
    return (Appended) result;
  }
}
