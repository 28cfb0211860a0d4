package io.varve.client.projections;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.SubscribeOptions;
import io.varve.client.SubscriptionItem;
import io.varve.client.SubscriptionItem.CaughtUp;
import io.varve.client.SubscriptionStream;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/** Follows the log for one partition and hands out its events in batches. Not thread-safe. */
final class PartitionFeed implements AutoCloseable {

  /** How long to wait for events. */
  static final Duration POLL = Duration.ofMillis(100);

  private static final int BATCH_BYTES = 4 << 20;

  /** How many items are looked at for one batch: those of other partitions cost little. */
  private static final int BATCH_ITEMS = 4_096;

  /**
   * What came at once.
   *
   * @param events the partition's events, in order
   * @param upTo the partition has no others up to here
   */
  record Batch(List<Event> events, long upTo) {}

  private final VarveClient client;
  private final Projection<?> projection;
  private final int partition;
  private final Progress progress;
  private final StopSignal stop;
  private final SubscriptionStream items;

  /** Follows the log behind a position. */
  PartitionFeed(
      VarveClient client,
      Projection<?> projection,
      int partition,
      long afterPosition,
      Progress progress,
      StopSignal stop) {
    this.client = client;
    this.projection = projection;
    this.partition = partition;
    this.progress = progress;
    this.stop = stop;
    SubscribeOptions.Builder options =
        SubscribeOptions.builder().afterPosition(afterPosition).tellMissing().tellErasures();
    projection.filter().ifPresent(options::filter);
    this.items = client.follow(options.build());
  }

  /**
   * What has arrived, up to a batch; empty if nothing comes within {@link #POLL}.
   *
   * @param position where the partition stands
   */
  Optional<Batch> next(long position) {
    return poll().map(first -> batch(first, position));
  }

  private Optional<SubscriptionItem> poll() {
    long before = System.nanoTime();
    Optional<SubscriptionItem> item = items.poll(POLL);
    if (item.isEmpty() && System.nanoTime() - before < POLL.toNanos() / 2 && !stop.isGiven()) {
      // It did not wait: the subscription is over, since the client was closed under it.
      progress.head(client.head(ReadConsistency.local()).position());
      stop.pause(POLL.toMillis());
    }
    return item;
  }

  private Batch batch(SubscriptionItem first, long position) {
    List<Event> events = new ArrayList<>();
    long bytes = 0;
    long upTo = position;
    int looked = 0;
    Optional<SubscriptionItem> item = Optional.of(first);
    while (item.isPresent()) {
      if (item.get() instanceof Event event) {
        upTo = event.position();
        if (event.isMissing()) {
          projection.missing(event);
        } else if (isMine(event)) {
          events.add(event);
          bytes += event.data().size() + event.metadata().size();
        }
      } else if (item.get() instanceof CaughtUp caughtUp) {
        upTo = Math.max(upTo, caughtUp.position());
      } else if (item.get() instanceof SubscriptionItem.Checkpoint skipped) {
        upTo = Math.max(upTo, skipped.position());
      }
      looked++;
      if (events.size() >= projection.batchEvents()
          || bytes >= BATCH_BYTES
          || looked >= BATCH_ITEMS) {
        break;
      }
      item = items.poll(Duration.ZERO);
    }
    progress.head(upTo);
    return new Batch(events, upTo);
  }

  private boolean isMine(Event event) {
    return !Projection.isReserved(event)
        && Partitioner.partition(event.source(), projection.partitions()) == partition;
  }

  /**
   * The head, if no event between a position and there matches the projection's filter; else the
   * position. A subscription says so by itself only when the head moves on.
   */
  long skipWhatDoesNotMatch(long position) {
    ReadOptions options =
        ReadOptions.builder()
            .filter(projection.filter().orElseThrow())
            .fromPosition(position + 1)
            .limit(1)
            .tellMissing()
            .tellErasures()
            .consistency(ReadConsistency.local())
            .build();
    try (EventStream events = client.read(options)) {
      Iterator<Event> found = events.iterator();
      // An event that is found is about to come by the subscription.
      if (found.hasNext() || events.head() <= position) {
        return position;
      }
      progress.head(events.head());
      return events.head();
    }
  }

  @Override
  public void close() {
    items.close();
  }
}
