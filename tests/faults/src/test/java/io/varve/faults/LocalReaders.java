package io.varve.faults;

import io.varve.client.Event;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.SubscribeOptions;
import io.varve.client.VarveClient;
import io.varve.faults.LivenessChecker.Call;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A subscriber, and a reader that polls the newest event with local consistency. Both start on one
 * node, and have separate clients so that neither moves the other.
 */
final class LocalReaders implements AutoCloseable {
  private static final long POLL_MILLIS = 100;
  private static final ReadOptions NEWEST =
      ReadOptions.builder().backward().limit(1).consistency(ReadConsistency.local()).build();

  private final FixedRateLoad load;
  private final VarveClient subscriber;
  private final VarveClient reader;
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final NavigableMap<Long, Long> deliveredNanos = new ConcurrentSkipListMap<>();
  private final NavigableMap<Long, Long> readNanos = new ConcurrentSkipListMap<>();

  /** Starts at once, on the node at {@code address}. */
  LocalReaders(FixedRateLoad load, String address) {
    this.load = load;
    subscriber = VarveClient.builder().target(address).build();
    reader = VarveClient.builder().target(address).build();
    var unusedSubscription =
        subscriber.subscribe(
            SubscribeOptions.builder().afterHead().build(),
            event -> noteSeen(deliveredNanos, event));
    var unusedPolling =
        timer.scheduleAtFixedRate(this::poll, 0, POLL_MILLIS, TimeUnit.MILLISECONDS);
  }

  /** Returns the load's appends due since then. Each succeeds when the subscriber gets it. */
  List<Call> deliveriesSince(long nanos) {
    return load.callsSince(nanos, (position, acknowledged) -> seen(deliveredNanos, position));
  }

  /** Returns the load's appends due since then. Each succeeds when a read has reached it. */
  List<Call> readsSince(long nanos) {
    return load.callsSince(nanos, (position, acknowledged) -> seen(readNanos, position));
  }

  @Override
  public void close() {
    timer.shutdownNow();
    subscriber.close();
    reader.close();
  }

  private void poll() {
    // A failed read records nothing, which the checker sees as lag.
    var _ =
        reader
            .readAsync(NEWEST)
            .thenAccept(events -> events.forEach(event -> noteSeen(readNanos, event)));
  }

  private static void noteSeen(Map<Long, Long> nanosByPosition, Event event) {
    nanosByPosition.putIfAbsent(event.position(), System.nanoTime());
  }

  private static OptionalLong seen(NavigableMap<Long, Long> nanosByPosition, long position) {
    Map.Entry<Long, Long> first = nanosByPosition.ceilingEntry(position);
    return first == null ? OptionalLong.empty() : OptionalLong.of(first.getValue());
  }
}
