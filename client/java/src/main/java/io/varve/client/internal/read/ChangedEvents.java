package io.varve.client.internal.read;

import io.varve.client.Event;
import io.varve.client.EventsPage;
import io.varve.client.FieldErasureNotice;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.UnavailableException;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.client.internal.transport.BlockingWait;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Reads the events that a field erasure has changed, as they are now. */
public final class ChangedEvents {
  /** How many events are read, and so held in memory, at a time. */
  static final int CHUNK = 32;

  /** The log has failed, rather than a consumer's callback. */
  public static final class UnreadableException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final VarveException failure;

    UnreadableException(FieldErasureNotice notice, VarveException failure) {
      super(
          "cannot read the changed events of the notice at position " + notice.event().position(),
          failure);
      this.failure = failure;
    }

    public VarveException failure() {
      return failure;
    }
  }

  private ChangedEvents() {}

  /**
   * Returns the events or stubs of some of a notice's versions, without those that have expired.
   * Each run of consecutive versions is one read, and all are in flight together.
   */
  static List<Event> read(VarveClient log, FieldErasureNotice notice, List<Long> versions) {
    try {
      List<CompletableFuture<List<Event>>> runs = new ArrayList<>();
      int start = 0;
      for (int end = 1; end <= versions.size(); end++) {
        if (end == versions.size() || versions.get(end) != versions.get(end - 1) + 1) {
          runs.add(readRun(log, notice, versions.get(start), end - start));
          start = end;
        }
      }
      List<Event> events = new ArrayList<>();
      for (CompletableFuture<List<Event>> run : runs) {
        events.addAll(BlockingWait.await(run));
      }
      return events;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new UnreadableException(notice, new UnavailableException("interrupted", e));
    } catch (VarveException e) {
      throw new UnreadableException(notice, e);
    }
  }

  private static CompletableFuture<List<Event>> readRun(
      VarveClient log, FieldErasureNotice notice, long first, int count) {
    ReadOptions options =
        ReadOptions.builder()
            .source(notice.source())
            .fromVersion(first)
            .limit(count)
            .tellMissing()
            .consistency(ReadConsistency.atLeast(notice.event().position()))
            .build();
    return log.readPageAsync(options).thenApply(page -> before(first + count, page));
  }

  /** After a gap, a page reaches beyond its run. */
  private static List<Event> before(long version, EventsPage page) {
    return page.events().stream()
        .filter(event -> !event.isMissing() && event.version() < version)
        .toList();
  }
}
