package io.varve.gateway.cluster;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.varve.client.EventsPage;
import io.varve.client.Filter;
import io.varve.client.ListSharesOptions;
import io.varve.client.LogIdentityMismatchException;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.Share;
import io.varve.client.VarveClient;
import io.varve.client.internal.api.InternalClient;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.HeldShares;
import io.varve.gateway.http.PrefixSet;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Problems;
import io.varve.sources.ShareRecords;
import io.varve.sources.SystemType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The shares of recent callers. Before it uses them, the cache reads the log's share records since
 * its last poll, unless that began under half a second ago. So an idle log costs nothing, and a
 * busy one a few reads a second. Thread-safe; never blocks.
 */
public final class ShareCache {
  private static final long MAX_STALENESS_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** A client that has made no call for this long may not know that its node lags. */
  private static final long MAX_POLL_GAP_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** After such a gap, a poll waits this long for a majority before it settles for one node. */
  private static final long MAJORITY_TIMEOUT_SECONDS = 3;

  /** After more changes, a poll discards all entries of its log. */
  private static final int MAX_CHANGES = 2_000;

  /** Open streams use their entries more often. */
  private static final Duration IDLE = Duration.ofMinutes(1);

  private static final Filter CHANGES =
      Filter.types(ShareRecords.SET, ShareRecords.WITHDRAWN, SystemType.NOTICE.type())
          .under(ShareRecords.SOURCES);

  private record Key(LogState log, long generation, String source) {}

  private final PrefixSet shareable;
  private final LongSupplier nanoTime;

  /** By client, because a restored log gets a new one. */
  private final Cache<VarveClient, LogState> logs =
      Caffeine.newBuilder().expireAfterAccess(IDLE).build();

  private final Cache<Key, CompletableFuture<HeldShares>> entries =
      Caffeine.newBuilder()
          .maximumWeight(Runtime.getRuntime().maxMemory() / 8)
          .weigher((Key key, CompletableFuture<HeldShares> held) ->
              held.isDone() && !held.isCompletedExceptionally() ? held.join().weight() : 1)
          .expireAfterAccess(IDLE)
          .build();

  /** Creates a cache of the shares under some prefixes. Without any, it never calls the cluster. */
  public ShareCache(List<String> shareable, LongSupplier nanoTime) {
    this.shareable = new PrefixSet(shareable);
    this.nanoTime = nanoTime;
  }

  public PrefixSet shareable() {
    return shareable;
  }

  /**
   * Runs an action for a caller with its shares. If that is denied, checks the log, and runs it
   * again if they have changed. If they cannot be checked, the action gets only the grants, and
   * that failure replaces any denial.
   *
   * @param caller asked again for the second run, because the first may have reauthenticated
   */
  public <T> CompletableFuture<T> authorize(
      Supplier<Caller> caller, Cluster log, Function<Caller, CompletableFuture<T>> action) {
    CompletableFuture<Caller> recent = withShares(caller.get(), log, false);
    return recent
        .exceptionally(failure -> caller.get())
        .thenCompose(action)
        .exceptionallyCompose(failure ->
            isDenial(failure)
                ? recent
                    .thenCompose(denied -> withShares(caller.get(), log, true))
                    .thenCompose(current ->
                        current.equals(recent.join())
                            ? CompletableFuture.failedFuture(failure)
                            : action.apply(current))
                : CompletableFuture.failedFuture(failure));
  }

  /**
   * Repeats a read's authorization before its result is sent. Looks up shares only if the caller's
   * own grants do not suffice.
   *
   * @param check throws a denial
   * @return whether the result also holds for events that the gateway reads in the next quarter of
   *     a second
   */
  public CompletableFuture<Boolean> confirm(Caller caller, Cluster log, Consumer<Caller> check) {
    Caller withoutShares = caller.withShares(List.of());
    Function<Caller, CompletableFuture<Void>> action =
        current -> CompletableFuture.completedFuture(current).thenAccept(check);
    return action
        .apply(withoutShares)
        .thenApply(granted -> true)
        .exceptionallyCompose(denied ->
            !mayHaveShares(caller)
                ? CompletableFuture.failedFuture(denied)
                : log.call(client -> logs.get(client, LogState::new).catchUp())
                    .thenCompose(isCurrent ->
                        authorize(() -> withoutShares, log, action)
                            .thenApply(shared -> isCurrent)));
  }

  private boolean mayHaveShares(Caller caller) {
    return !shareable.toList().isEmpty() && caller.clientId().isPresent();
  }

  public static boolean isDenial(Throwable failure) {
    return Problems.unwrap(failure) instanceof ProblemException refusal
        && refusal.problem().code() == ProblemCode.PERMISSION_DENIED;
  }

  /** Returns a caller with its shares, in place of any that it had. */
  public CompletableFuture<Caller> withShares(Caller caller, Cluster log, boolean linearizable) {
    if (!mayHaveShares(caller)) {
      return CompletableFuture.completedFuture(caller);
    }
    Function<VarveClient, CompletableFuture<Caller>> lookup =
        client -> logs.get(client, LogState::new).lookUp(caller, linearizable);
    return log.call(lookup)
        .exceptionallyCompose(failure ->
            Problems.unwrap(failure) instanceof LogIdentityMismatchException
                ? log.call(lookup)
                : CompletableFuture.failedFuture(failure));
  }

  /** How far the entries of one log are current. */
  private final class LogState {
    private final VarveClient client;

    // Guarded by this.
    /** Every entry of this generation has all changes up to here. */
    private long position;

    private long generation;
    private @Nullable CompletableFuture<Void> lastPoll;
    private long lastPollNanos;
    private long lastAnswerNanos = nanoTime.getAsLong() - MAX_POLL_GAP_NANOS;

    private CompletableFuture<Void> catchUpPoll = CompletableFuture.completedFuture(null);
    private CompletableFuture<Void> majorityPoll = new CompletableFuture<>();
    private long majorityPollNanos = lastAnswerNanos;

    LogState(VarveClient client) {
      this.client = client;
    }

    CompletableFuture<Caller> lookUp(Caller caller, boolean linearizable) {
      String id = caller.clientId().orElseThrow();
      return (linearizable ? poll(ReadConsistency.linearizable()) : recentPoll())
          .thenCompose(polled -> {
            CompletableFuture<HeldShares> ofClient =
                entry(Share.withClient(id), ShareRecords.sourceOfClient(id));
            return caller
                .user()
                .map(user ->
                    entry(Share.with(user), ShareRecords.sourceOfUser(user))
                        .thenCombine(ofClient, (one, other) -> List.of(one, other)))
                .orElseGet(() -> ofClient.thenApply(List::of));
          })
          .thenApply(caller::withShares);
    }

    /**
     * A recent poll may have asked a node that lags behind the events being sent. So this waits
     * until the entries reach the highest position that the client has seen, unless a majority has
     * confirmed them recently. Returns whether it has.
     */
    CompletableFuture<Boolean> catchUp() {
      // After a poll the client knows a position, so this does not block.
      return recentPoll().thenCompose(polled -> catchUpTo(client.newAppendId().knownPosition()));
    }

    private synchronized CompletableFuture<Boolean> catchUpTo(long seen) {
      long now = nanoTime.getAsLong();
      boolean isRecent = now - majorityPollNanos < MAX_STALENESS_NANOS;
      boolean isCurrent =
          isRecent && majorityPoll.isDone() && !majorityPoll.isCompletedExceptionally();
      if (isCurrent || position >= seen) {
        return CompletableFuture.completedFuture(isCurrent);
      }
      if (!isRecent) {
        // Saves a busy log a poll per event. Nothing waits for it, so a minority still serves
        // reads.
        majorityPollNanos = now;
        majorityPoll = poll(ReadConsistency.linearizable());
      }
      if (catchUpPoll.isDone()) {
        catchUpPoll = poll(ReadConsistency.atLeast(seen));
      }
      return catchUpPoll.thenCompose(polled -> catchUpTo(seen));
    }

    private synchronized CompletableFuture<Void> recentPoll() {
      long now = nanoTime.getAsLong();
      if (lastPoll == null
          || lastPoll.isCompletedExceptionally()
          || now - lastPollNanos >= MAX_STALENESS_NANOS) {
        lastPollNanos = now;
        lastPoll =
            now - lastAnswerNanos < MAX_POLL_GAP_NANOS
                ? poll(monotonic())
                : poll(ReadConsistency.linearizable())
                    .orTimeout(MAJORITY_TIMEOUT_SECONDS, TimeUnit.SECONDS)
                    .exceptionallyCompose(noMajority -> poll(monotonic()));
      }
      return lastPoll;
    }

    /** Needs no majority, so that a minority still serves local reads. */
    private synchronized ReadConsistency monotonic() {
      return position == 0 ? ReadConsistency.local() : ReadConsistency.atLeast(position);
    }

    private synchronized CompletableFuture<Void> poll(ReadConsistency consistency) {
      return client
          .readPageAsync(
              ReadOptions.builder()
                  .filter(CHANGES)
                  .fromPosition(position + 1)
                  .limit(MAX_CHANGES)
                  .tellMissing()
                  .consistency(consistency)
                  .build())
          .thenAccept(this::invalidate);
    }

    private synchronized void invalidate(EventsPage changes) {
      if (changes.next().isPresent()) {
        generation++;
      }
      changes
          .events()
          .forEach(record -> entries.invalidate(new Key(this, generation, record.source())));
      position = Math.max(position, changes.head());
      lastAnswerNanos = nanoTime.getAsLong();
    }

    /**
     * The entry exists before its read starts, so a later poll removes it if that missed a change.
     */
    private synchronized CompletableFuture<HeldShares> entry(Share.Holder holder, String source) {
      Key key = new Key(this, generation, source);
      CompletableFuture<HeldShares> cached = entries.getIfPresent(key);
      if (cached != null && !cached.isCompletedExceptionally()) {
        return cached;
      }
      CompletableFuture<HeldShares> loading =
          load(
              new ListSharesOptions(
                  Optional.of(holder), "", "", ListSharesOptions.MAX_PAGE_SIZE, monotonic()),
              new ArrayList<>());
      entries.put(key, loading);
      // Replacing the entry updates its weight.
      return loading.whenComplete(
          (held, failure) -> entries.asMap().replace(key, loading, loading));
    }

    private CompletableFuture<HeldShares> load(ListSharesOptions options, List<Share> found) {
      return InternalClient.of(client)
          .listSharesPageAsync(options)
          .thenCompose(page -> {
            page.shares().stream()
                .filter(share -> shareable.covers(share.prefix()))
                .forEach(found::add);
            return page.next().isPresent() && found.size() <= HeldShares.MAX
                ? load(page.next().get(), found)
                : CompletableFuture.completedFuture(HeldShares.of(found));
          });
    }
  }
}
