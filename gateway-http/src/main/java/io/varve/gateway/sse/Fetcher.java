package io.varve.gateway.sse;

import io.varve.gateway.web.Problem;
import io.varve.gateway.web.ProblemCode;
import io.varve.gateway.web.Problems;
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
 * Gives streams the events they lack: from the memory of their feed if they are there, else by
 * reading them, which waits on a few threads of its own.
 */
final class Fetcher {
  private static final Logger LOG = LoggerFactory.getLogger(Fetcher.class);

  /** How long a page waits when memory is short. */
  private static final Duration SHORTAGE = Duration.ofMillis(100);

  private final StreamContext streams;
  private final ExecutorService readers;

  Fetcher(StreamContext streams) {
    this.streams = streams;
    // At most one task of each stream waits here.
    this.readers =
        new ThreadPoolExecutor(
            streams.options().readers(),
            streams.options().readers(),
            0,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            StreamThread.daemon("varve-gateway-reads"));
  }

  /** A stream lacks events. Any thread may say so. */
  void fetchSoon(ClientStream stream) {
    streams.thread().execute(() -> fetch(stream));
  }

  /** Gives a stream what it lacks, or has it read. On the streams' thread. */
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
              streams.memory().share(),
              stream.typicalBytes()));
      streams.thread().execute(stream.backoff::reset);
    } catch (RuntimeException failure) {
      streams
          .thread()
          .execute(
              () -> {
                if (Retries.isWorthwhile(failure)) {
                  stream.history().noticed(failure);
                  streams.thread().later(() -> fetch(stream), stream.backoff.nextSpaced());
                } else {
                  fail(stream, failure);
                }
              });
    }
  }

  /** Ends a stream that cannot be given what it lacks. */
  void fail(ClientStream stream, Throwable failure) {
    stream.history().noticed(failure);
    if (stream.history().isOver()) {
      // Another log: it is told so.
      return;
    }
    Problem problem = Problems.of(failure);
    stream.end(
        problem.code() == ProblemCode.UNAVAILABLE
            ? List.of(Frame.reconnect("unavailable"))
            : List.of(Frame.problem(problem)));
  }

  /** Ends what is being read. */
  void close() {
    readers.shutdownNow();
  }
}
