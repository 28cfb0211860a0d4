package io.varve.gateway.sse;

import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.Problems;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supplies streams with their backlog: from the feed's buffer if possible, otherwise by blocking
 * reads on a small thread pool.
 */
final class Fetcher {
  private static final Logger LOG = LoggerFactory.getLogger(Fetcher.class);

  /** The delay of a fetch while the memory budget is exceeded. */
  private static final Duration SHORTAGE = Duration.ofMillis(100);

  private final StreamContext streams;
  private final ExecutorService readers;

  Fetcher(StreamContext streams) {
    this.streams = streams;
    // The queue holds at most one task per stream.
    this.readers =
        new ThreadPoolExecutor(
            streams.options().readers(),
            streams.options().readers(),
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            StreamThread.daemon("varve-gateway-reads"));
  }

  /** Schedules {@link #fetch} from any thread. */
  void fetchSoon(ClientStream stream) {
    streams.thread().execute(() -> fetch(stream));
  }

  /** Serves the backlog from the feed, or submits a read. Runs on the stream thread. */
  void fetch(ClientStream stream) {
    if (stream.isOver() || stream.history().isOver()) {
      return;
    }
    if (streams.memory().excess() > 0) {
      streams.thread().later(() -> fetch(stream), SHORTAGE);
      return;
    }
    Feed feed = stream.feed;
    if (feed == null || feed.isClosed()) {
      feed = stream.history().feeds.of(stream.selection());
      feed.attach();
      stream.feed = feed;
    }
    if (feed.join(stream) == Feed.Join.MISSED) {
      long head = Math.max(stream.head(), stream.history().newestExpired());
      long atLeast = Math.max(head, Math.max(feed.upTo(), stream.upTo()));
      try {
        readers.execute(() -> read(stream, atLeast));
      } catch (RejectedExecutionException closed) {
        LOG.debug("the streams are closed");
      }
    }
  }

  private void read(ClientStream stream, long atLeast) {
    try {
      streams.metrics().page();
      stream.page(
          CatchUp.read(
              stream.history().client,
              stream.reads(),
              stream.upTo(),
              atLeast,
              streams.memory().pageBytes(),
              stream.typicalBytes()));
      streams.thread().execute(stream.backoff::reset);
    } catch (RuntimeException failure) {
      streams
          .thread()
          .execute(() -> {
            if (Retries.isRetryable(failure)) {
              stream.history().noticed(failure);
              streams.thread().later(() -> fetch(stream), stream.backoff.nextSpaced());
            } else {
              fail(stream, failure);
            }
          });
    }
  }

  /** Ends a stream whose backlog cannot be fetched. */
  void fail(ClientStream stream, Throwable failure) {
    stream.history().noticed(failure);
    if (stream.history().isOver()) {
      // The log was replaced; Streams sends the reset.
      return;
    }
    Problem problem = Problems.of(failure);
    stream.end(
        problem.code() == ProblemCode.UNAVAILABLE
            ? List.of(Frame.reconnect("unavailable"))
            : List.of(Frame.problem(problem)));
  }

  /** Interrupts running reads. */
  void close() {
    readers.shutdownNow();
  }
}
