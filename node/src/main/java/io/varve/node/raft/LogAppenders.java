package io.varve.node.raft;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.server.leader.FollowerInfo;

/** The leader's log appenders, one per follower; empty in other roles. Thread-safe. */
final class LogAppenders {
  /** How long a confirmation waits for the followers that it asks first, before it asks all. */
  private static final long HEAD_START_MILLIS = 3;

  private final Set<TrackedAppender> appenders = ConcurrentHashMap.newKeySet();
  private final Set<Confirmation> confirmations = ConcurrentHashMap.newKeySet();
  private final MemberLinks links = new MemberLinks();
  private final CommitHold commitHold = new CommitHold();

  private final SnapshotSpace snapshotSpace;

  /** The followers that made the last majority. A confirmation asks them first. */
  private volatile Set<String> quickest = Set.of();

  LogAppenders(SnapshotSpace snapshotSpace) {
    this.snapshotSpace = snapshotSpace;
  }

  SnapshotSpace snapshotSpace() {
    return snapshotSpace;
  }

  void add(TrackedAppender appender) {
    appenders.add(appender);
    links.add(appender);
  }

  /** The replication state of each member, even one without a running appender. */
  MemberLinks links() {
    return links;
  }

  CommitHold commitHold() {
    return commitHold;
  }

  void remove(TrackedAppender appender) {
    appenders.remove(appender);
  }

  void forEach(Consumer<FollowerInfo> action) {
    appenders.forEach(appender -> action.accept(appender.getFollower()));
  }

  /** Sends the commit index to each follower that is owed it. */
  void announceCommit() {
    for (TrackedAppender appender : appenders) {
      if (appender.owesCommitIndex()) {
        appender.triggerHeartbeat();
      }
    }
  }

  /**
   * Confirms leadership. Completes once a majority has acknowledged this leader in {@code term}, in
   * reply to requests sent after this call.
   *
   * @param isMajority whether the given followers and the leader form a majority
   */
  CompletableFuture<Void> confirm(long term, Predicate<Set<String>> isMajority, Duration timeout) {
    Confirmation confirmation = new Confirmation(term, isMajority);
    confirmations.add(confirmation);
    Set<String> first = quickest;
    List<Runnable> later = new ArrayList<>();
    for (TrackedAppender appender : appenders) {
      long callId = confirmation.ask(appender);
      if (first.isEmpty() || first.contains(appender.getFollowerId().toString())) {
        appender.sendFrom(callId);
      } else {
        later.add(() -> appender.sendFrom(callId));
      }
    }
    confirmation.check();
    if (!later.isEmpty()) {
      var _ =
          confirmation
              .future
              .copy()
              .orTimeout(HEAD_START_MILLIS, TimeUnit.MILLISECONDS)
              .exceptionally(late -> {
                later.forEach(Runnable::run);
                return null;
              });
    }
    // Last, because a timeout wakes the timer thread, unless a single voter has confirmed itself.
    var _ =
        confirmation
            .future
            .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
            .whenComplete((nothing, e) -> confirmations.remove(confirmation));
    return confirmation.future;
  }

  void onReply(TrackedAppender appender, AppendEntriesReplyProto reply) {
    for (Confirmation confirmation : confirmations) {
      confirmation.onReply(appender, reply);
    }
  }

  /** One round of leadership confirmation. */
  private final class Confirmation {
    private final long term;
    private final Predicate<Set<String>> isMajority;
    private final CompletableFuture<Void> future = new CompletableFuture<>();

    /** Per appender instance, the first call id whose reply counts. */
    private final IdentityHashMap<TrackedAppender, Long> firstCallIds = new IdentityHashMap<>();

    private final Set<String> recognizedBy = new HashSet<>();

    Confirmation(long term, Predicate<Set<String>> isMajority) {
      this.term = term;
      this.isMajority = isMajority;
    }

    /** Records and returns the first call id that the appender uses after this call. */
    synchronized long ask(TrackedAppender appender) {
      // A request with an earlier call id may already have been answered.
      long first = appender.getCallId();
      firstCallIds.put(appender, first);
      return first;
    }

    void onReply(TrackedAppender appender, AppendEntriesReplyProto reply) {
      synchronized (this) {
        Long first = firstCallIds.get(appender);
        if (first == null
            || reply.getServerReply().getCallId() - first < 0
            || reply.getTerm() != term
            || reply.getResult() == AppendResult.NOT_LEADER
            || reply.getResult() == AppendResult.UNRECOGNIZED) {
          return;
        }
        recognizedBy.add(appender.getFollowerId().toString());
      }
      check();
    }

    void check() {
      Set<String> followers;
      synchronized (this) {
        followers = Set.copyOf(recognizedBy);
      }
      if (!future.isDone() && isMajority.test(followers)) {
        quickest = followers;
        future.complete(null);
      }
    }
  }
}
