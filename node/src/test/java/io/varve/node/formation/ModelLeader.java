package io.varve.node.formation;

import com.google.protobuf.ByteString;
import io.varve.node.formation.ModelDisk.Configuration;
import io.varve.node.formation.ModelDisk.Entry;
import io.varve.node.formation.ModelDisk.RaftLog;
import io.varve.node.formation.ModelDisk.Snapshot;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What a Raft server does while it leads: spreads its log, commits, changes the configuration. */
final class ModelLeader {

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int ENTRIES_AT_A_TIME = 5;

  /** How a leader that asks a node to take over gets it to stand. */
  private static final int HAND_OVER_MILLIS = 20;

  private final ModelRaftServer server;
  private final ModelGroup group;
  private final RaftLog log;
  private final long readyIndex;
  private final Map<String, Follower> followers = new LinkedHashMap<>();
  private boolean spreading;
  private boolean over;

  /** The configuration that begins once those that are new in it have caught up. */
  private @Nullable Configuration staged;

  private @Nullable CompletableFuture<Void> changing;

  private static final class Follower {
    final String id;
    long next;
    long synced = -1;
    long heardNanos;
    boolean wasOfferedSnapshot;

    /** Ratis says so of those that a leader began with, and of those that came as voters. */
    boolean isCaughtUp;

    boolean isSentNothing;

    Follower(String id, long next, long heardNanos) {
      this.id = id;
      this.next = next;
      this.heardNanos = heardNanos;
    }
  }

  /** Begins with an entry of its own, without which it could not tell what is committed. */
  ModelLeader(ModelRaftServer server, ModelGroup group) {
    this.server = server;
    this.group = group;
    this.log = server.log();
    meet(server.conf(), log.last() + 1);
    followers.values().forEach(follower -> follower.wasOfferedSnapshot = true);
    followers.values().forEach(follower -> follower.isCaughtUp = true);
    this.readyIndex = server.append(server.conf(), ByteString.EMPTY).index();
    spreadSoon();
  }

  private void meet(Configuration configuration, long next) {
    TreeSet<String> ids = new TreeSet<>(configuration.voters());
    ids.addAll(configuration.listeners());
    ids.addAll(configuration.oldVoters());
    ids.remove(server.id());
    ids.forEach(id -> followers.putIfAbsent(id, new Follower(id, next, group.time.nanoTime())));
  }

  boolean isReady() {
    return server.appliedIndex() >= readyIndex;
  }

  /** Whether a node is being sent the log, so that it can take part. */
  boolean takesIn(String id) {
    return staged != null && followers.containsKey(id);
  }

  /** Whether a majority has answered lately. */
  boolean isFollowed() {
    long now = group.time.nanoTime();
    List<String> heard = new ArrayList<>(List.of(server.id()));
    followers.values().stream()
        .filter(follower -> now - follower.heardNanos < TIMEOUT_NANOS)
        .forEach(follower -> heard.add(follower.id));
    return server.conf().isMajority(heard);
  }

  void tick() {
    if (isFollowed()) {
      spread();
    } else {
      server.follow(log.term, null);
    }
  }

  void spreadSoon() {
    if (!spreading) {
      spreading = true;
      group.time.in(group.millis(1, 6), this::spread);
    }
  }

  private void spread() {
    spreading = false;
    for (Follower follower : List.copyOf(followers.values())) {
      if (!over) {
        send(follower);
      }
    }
    if (!over) {
      finishStaging();
      commit();
    }
  }

  /** Sends a follower what it lacks; whether it has confirmed that this node leads. */
  private boolean send(Follower follower) {
    Optional<ModelRaftServer> there = group.reach(server, follower.id);
    if (there.isEmpty() || follower.isSentNothing) {
      return false;
    }
    Snapshot snapshot = log.snapshot;
    boolean sendsSnapshot =
        snapshot != null && (follower.next < log.first() || !follower.wasOfferedSnapshot);
    // Whoever is new begins with the newest snapshot.
    follower.wasOfferedSnapshot = true;
    Optional<ModelRaftServer.Answer> answer =
        sendsSnapshot
            ? there.get().install(server, snapshot)
            : there
                .get()
                .take(
                    server,
                    follower.next - 1,
                    log.termAt(follower.next - 1),
                    log.from(follower.next, ENTRIES_AT_A_TIME),
                    server.commit());
    if (answer.isEmpty() || group.losesAnswer()) {
      return false;
    }
    if (answer.get().term() > log.term) {
      server.follow(answer.get().term(), null);
      return false;
    }
    follower.heardNanos = group.time.nanoTime();
    follower.synced = Math.max(follower.synced, answer.get().synced());
    // What it has once confirmed is never sent again: it is held against it.
    follower.next = Math.max(answer.get().next(), follower.synced + 1);
    if (follower.next <= log.last()) {
      spreadSoon();
    }
    return true;
  }

  private void commit() {
    long index = log.last();
    while (index > server.commit() && !isSpread(index)) {
      index--;
    }
    if (index > server.commit() && log.termAt(index) == log.term) {
      server.commitTo(index);
      goOnChanging();
    }
  }

  private boolean isSpread(long index) {
    List<String> having = new ArrayList<>(List.of(server.id()));
    followers.values().stream()
        .filter(follower -> follower.synced >= index)
        .forEach(follower -> having.add(follower.id));
    return server.conf().isMajority(having);
  }

  // ---- changes of the configuration ----

  CompletableFuture<Void> change(Configuration to) {
    if (changing != null) {
      return CompletableFuture.failedFuture(new IllegalStateException("another change is made"));
    }
    CompletableFuture<Void> answer = new CompletableFuture<>();
    changing = answer;
    staged = to;
    meet(to, 0);
    spreadSoon();
    return answer;
  }

  boolean isStaging() {
    return staged != null;
  }

  private void finishStaging() {
    Configuration to = staged;
    if (to == null) {
      return;
    }
    Configuration now = server.conf();
    // An addition waits for all that are not known to have caught up, and its failure stops them
    // all.
    List<Follower> awaited =
        followers.keySet().stream().allMatch(id -> isIn(now, id))
            ? List.of()
            : followers.values().stream().filter(follower -> !follower.isCaughtUp).toList();
    for (Follower follower : awaited) {
      if (group.time.nanoTime() - follower.heardNanos > 2 * TIMEOUT_NANOS) {
        staged = null;
        awaited.forEach(stopped -> stopped.isSentNothing = true);
        followers.keySet().removeIf(id -> !isIn(now, id));
        finishChange(new IllegalStateException(follower.id + " makes no progress"));
        return;
      }
    }
    if (awaited.stream().anyMatch(follower -> follower.synced < server.commit())) {
      return;
    }
    awaited.forEach(follower -> follower.isCaughtUp = to.voters().contains(follower.id));
    staged = null;
    server.append(new Configuration(to.voters(), to.listeners(), now.voters()), ByteString.EMPTY);
    spreadSoon();
  }

  private static boolean isIn(Configuration configuration, String id) {
    return configuration.voters().contains(id)
        || configuration.listeners().contains(id)
        || configuration.oldVoters().contains(id);
  }

  private void goOnChanging() {
    Entry newest = log.configuration(Long.MAX_VALUE).orElseThrow();
    if (newest.index() > server.commit()) {
      return;
    }
    Configuration now = newest.configuration();
    if (!now.isStable()) {
      server.append(new Configuration(now.voters(), now.listeners(), List.of()), ByteString.EMPTY);
      followers.keySet().removeIf(id -> !isIn(server.conf(), id));
      spreadSoon();
      return;
    }
    if (staged == null) {
      finishChange(null);
    }
    if (!isIn(now, server.id())) {
      server.end();
    }
  }

  private void finishChange(@Nullable Exception failure) {
    CompletableFuture<Void> answer = changing;
    changing = null;
    if (answer != null) {
      group.time.in(
          0,
          () -> {
            if (failure == null) {
              answer.complete(null);
            } else {
              answer.completeExceptionally(failure);
            }
          });
    }
  }

  // ---- what else is asked of a leader ----

  void keepSending() {
    for (Follower follower : followers.values()) {
      if (isIn(server.conf(), follower.id)) {
        follower.isCaughtUp = true;
        follower.isSentNothing = false;
      }
    }
  }

  CompletableFuture<Long> readIndex() {
    CompletableFuture<Long> answer = new CompletableFuture<>();
    long index = server.commit();
    group.time.in(
        group.millis(1, 3),
        () -> {
          List<String> confirmed = new ArrayList<>(List.of(server.id()));
          for (Follower follower : List.copyOf(followers.values())) {
            if (!over && send(follower)) {
              confirmed.add(follower.id);
            }
          }
          if (!over && server.conf().isMajority(confirmed)) {
            answer.complete(index);
          } else {
            answer.completeExceptionally(new IllegalStateException("no majority confirms it"));
          }
        });
    return answer;
  }

  void handOver(String to) {
    group.time.in(
        group.millis(1, HAND_OVER_MILLIS),
        () -> {
          Follower next = followers.get(to);
          if (!over && next != null && next.synced == log.last()) {
            group.reach(server, to).ifPresent(there -> there.campaign(true));
          }
        });
  }

  /** It leads no more; what it was asked is not answered. */
  void end() {
    over = true;
    finishChange(new IllegalStateException("the leader has changed"));
  }
}
