package io.varve.gateway.endpoints;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.AppendRequest;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.Share;
import io.varve.client.UnavailableException;
import io.varve.client.VarveClient;
import io.varve.client.internal.api.InternalClient;
import io.varve.gateway.cluster.Cluster;
import io.varve.gateway.cluster.ShareCache;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Caller;
import io.varve.gateway.identity.Grants;
import io.varve.testing.Eventually;
import io.varve.testkit.VarveTest;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The cache's bounds under a simulated clock. */
@VarveTest(freshLogPerTest = true)
class ShareCacheTest {
  private static final Share.Holder TILL = Share.withClient("t".repeat(43));
  private static final Caller CALLER =
      new Caller(Optional.of(TILL.id()), new Grants(List.of(), List.of()), Optional.empty());

  private final AtomicLong nanos = new AtomicLong();
  private final ShareCache cache = new ShareCache(List.of("p/"), nanos::get);

  private boolean mayRead(Cluster log) {
    return cache.withShares(CALLER, log, false).join().grants().mayRead("p/1");
  }

  @Test
  void withdrawalIsSeenAfterHalfASecond(VarveClient client) {
    Cluster log = new Cluster(() -> client);
    client.append(AppendRequest.builder().share(TILL.read("p/")).build());
    assertThat(mayRead(log)).isTrue();
    client.append(AppendRequest.builder().share(TILL.withdraw("p/")).build());
    assertThat(mayRead(log)).as("cached").isTrue();

    nanos.addAndGet(Duration.ofMillis(500).toNanos());
    assertThat(mayRead(log)).isFalse();
  }

  @Test
  void readCoveredByGrantSkipsShareLookup(VarveClient client) {
    Cluster log = new Cluster(() -> client);
    Caller granted =
        new Caller(CALLER.clientId(), new Grants(List.of("p/"), List.of()), Optional.empty());
    ShareCache unusable =
        new ShareCache(
            List.of("p/"),
            () -> {
              throw new AssertionError("looked up shares");
            });

    assertThat(unusable.confirm(granted, log, caller -> Access.requireRead(caller, "p/1", "")))
        .isCompleted();
  }

  /** To the cache, a node that lags looks like a withdrawal right after a poll. */
  @Test
  void eventAfterAWithdrawalIsNotConfirmedByARecentLocalPoll(VarveClient client) {
    Cluster log = new Cluster(() -> client);
    client.append(AppendRequest.builder().share(TILL.read("p/")).build());
    assertThat(mayRead(log)).isTrue();
    nanos.addAndGet(Duration.ofSeconds(2).toNanos());
    assertThat(confirm(log)).as("holds for later events").isFalse();

    client.append(AppendRequest.builder().share(TILL.withdraw("p/")).build());
    client.append(NewEvent.builder("p/1", "Secret").build());

    assertThatThrownBy(() -> confirm(log)).matches(ShareCache::isDenial);
  }

  @Test
  void majorityPollConfirmsLaterEventsForHalfASecond(VarveClient client) {
    Cluster log = new Cluster(() -> client);
    client.append(AppendRequest.builder().share(TILL.read("p/")).build());
    assertThat(confirm(log)).isFalse();
    client.append(NewEvent.builder("p/1", "Noted").build());

    Eventually.holds(() -> confirm(log));

    nanos.addAndGet(Duration.ofMillis(500).toNanos());
    assertThat(confirm(log)).isFalse();
  }

  private boolean confirm(Cluster log) {
    return cache.confirm(CALLER, log, caller -> Access.requireRead(caller, "p/1", "")).join();
  }

  @Test
  void withoutQuorumSharesApplyAndDenialsBecomeUnavailable(VarveClient client) {
    client.append(AppendRequest.builder().share(TILL.read("p/")).build());
    VarveClient minority =
        (VarveClient)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {InternalClient.class},
                (proxy, method, arguments) ->
                    arguments != null
                            && arguments[0] instanceof ReadOptions read
                            && !read.consistency().answersLocally()
                        ? CompletableFuture.failedFuture(
                            new UnavailableException("no majority", null))
                        : method.invoke(client, arguments));
    Cluster log = new Cluster(() -> minority);

    assertThat(mayRead(log)).isTrue();
    client.append(NewEvent.builder("p/1", "Noted").build());
    assertThat(confirm(log)).as("allowed, but only for the events read so far").isFalse();
    assertThatThrownBy(() ->
            cache
                .authorize(
                    () -> CALLER, log, any -> CompletableFuture.failedFuture(Access.denied("", "")))
                .join())
        .hasCauseInstanceOf(UnavailableException.class);
  }
}
