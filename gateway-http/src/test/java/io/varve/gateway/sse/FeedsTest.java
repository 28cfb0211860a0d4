package io.varve.gateway.sse;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.gateway.cluster.Cluster;
import io.varve.metrics.Metrics;
import io.varve.testkit.EmbeddedVarve;
import io.varve.testkit.VarveTest;
import java.time.Clock;
import java.time.Duration;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@VarveTest
class FeedsTest {
  private static final FeedSelection WHOLE_LOG = new FeedSelection.WholeLog();

  private final StreamContext streams =
      new StreamContext(
          StreamOptions.builder().maxSelections(2).build(),
          Clock.systemUTC(),
          new StreamThread(),
          new StreamMemory(1 << 20, 1 << 20),
          new StreamMetrics(new Metrics()));
  private final Fetcher fetcher = new Fetcher(streams);
  private Cluster cluster;
  private Feeds feeds;

  @BeforeEach
  void begin(EmbeddedVarve varve) {
    cluster = new Cluster(() -> varve.clientBuilder().build());
    feeds =
        new LogHistories(
                cluster,
                streams,
                fetcher,
                new Feeds.Share(streams.options().maxSelections(), streams.options().ringBytes()),
                over -> {})
            .current()
            .feeds;
  }

  @AfterEach
  void end() {
    onStreamThread(() -> {
      feeds.closeAll();
      return true;
    });
    streams.thread().close();
    fetcher.close();
    cluster.close();
  }

  private <T> T onStreamThread(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, streams.thread()::execute).join();
  }

  /** Attaches to a selection's feed, as a new stream would. */
  private Feed follow(FeedSelection selection) {
    return onStreamThread(() -> {
      Feed feed = feeds.of(selection);
      feed.attach();
      return feed;
    });
  }

  private static FeedSelection source(String name) {
    return new FeedSelection.Sources(new TreeSet<>(Set.of(name)));
  }

  @Test
  void selectionsOverLimitShareWholeLogFeed() {
    Feed first = follow(source("a"));
    Feed second = follow(source("b"));
    assertThat(second).isNotSameAs(first);
    assertThat(follow(source("a"))).isSameAs(first);
    assertThat(feeds.count()).isEqualTo(2);

    Feed third = follow(source("c"));
    assertThat(follow(source("d"))).isSameAs(third);
    assertThat(follow(WHOLE_LOG)).isSameAs(third);
    assertThat(follow(source("b"))).isSameAs(second);
    assertThat(feeds.count()).isEqualTo(3);
  }

  @Test
  void selectionOfTooManySourcesUsesWholeLogFeed() {
    FeedSelection many =
        new FeedSelection.Sources(
            IntStream.range(0, 17)
                .mapToObj(i -> "s" + i)
                .collect(Collectors.toCollection(TreeSet::new)));
    assertThat(follow(WHOLE_LOG)).isSameAs(follow(many));
  }

  @Test
  void idleFeedIsEvictedForNewSelection() {
    Feed idle = onStreamThread(() -> feeds.of(source("a")));
    follow(source("b"));
    follow(source("c"));
    assertThat(onStreamThread(idle::isClosed)).isTrue();
    assertThat(feeds.count()).isEqualTo(2);

    onStreamThread(() -> {
      feeds.closeIdle(Duration.ZERO, System.nanoTime());
      return true;
    });
    assertThat(feeds.count()).isEqualTo(2);
  }
}
