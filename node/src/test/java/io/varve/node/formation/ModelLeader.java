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

/** The leader role of a model Raft server: replication, commit and reconfiguration. */
final class ModelLeader {

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final int MAX_BATCH_ENTRIES = 5;

  /** The maximum random delay before the target of a leadership transfer campaigns. */
  private static final int HAND_OVER_MILLIS = 20;

  private final ModelRaftServer server;
  private final ModelGroup group;
  private final RaftLog log;
  private final long readyIndex;
  private final Map<String, Follower> followers = new LinkedHashMap<>();
  private boolean replicationScheduled;
  private boolean over;

  /** The configuration to apply once its new members have caught up. */
  private @Nullable Configuration staged;

  private @Nullable CompletableFuture<Void> changing;

  private static final class Follower {
    final String id;
    long next;
    long synced = -1;
    long lastResponseNanos;
    boolean wasOfferedSnapshot;

    /** Ratis sets this for a leader's initial followers, and for members added as voters. */
    boolean isCaughtUp;

    boolean senderStopped;

    Follower(String id, long next, long lastResponseNanos) {
      this.id = id;
      this.next = next;
      this.lastResponseNanos = lastResponseNanos;
    }
  }

  /** Appends an entry in the new term, which the leader needs to learn the commit index. */
  ModelLeader(ModelRaftServer server, ModelGroup group) {
    this.server = server;
    this.group = group;
    this.log = server.log();
    addFollowers(server.conf(), log.last() + 1);
    followers.values().forEach(follower -> follower.wasOfferedSnapshot = true);
    followers.values().forEach(follower -> follower.isCaughtUp = true);
    this.readyIndex = server.append(server.conf(), ByteString.EMPTY).index();
    scheduleReplication();
  }

  private void addFollowers(Configuration configuration, long next) {
    TreeSet<String> ids = new TreeSet<>(configuration.voters());
    ids.addAll(configuration.listeners());
    ids.addAll(configuration.oldVoters());
    ids.remove(server.id());
    ids.forEach(id -> followers.putIfAbsent(id, new Follower(id, next, group.time.nanoTime())));
  }

  boolean isReady() {
    return server.appliedIndex() >= readyIndex;
  }

  /** Whether a node is catching up for a staged configuration. */
  boolean isAdding(String id) {
    return staged != null && followers.containsKey(id);
  }

  /** Whether a majority has responded recently. */
  boolean hasQuorum() {
    long now = group.time.nanoTime();
    List<String> responsive = new ArrayList<>(List.of(server.id()));
    followers.values().stream()
        .filter(follower -> now - follower.lastResponseNanos < TIMEOUT_NANOS)
        .forEach(follower -> responsive.add(follower.id));
    return server.conf().isMajority(responsive);
  }

  void tick() {
    if (hasQuorum()) {
      replicate();
    } else {
      server.follow(log.term, null);
    }
  }

  void scheduleReplication() {
    if (!replicationScheduled) {
      replicationScheduled = true;
      group.time.in(group.millis(1, 6), this::replicate);
    }
  }

  private void replicate() {
    replicationScheduled = false;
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

  /** Sends a follower its missing entries, and returns whether it confirmed the leadership. */
  private boolean send(Follower follower) {
    Optional<ModelRaftServer> there = group.reach(server, follower.id);
    if (there.isEmpty() || follower.senderStopped) {
      return false;
    }
    Snapshot snapshot = log.snapshot;
    boolean sendsSnapshot =
        snapshot != null && (follower.next < log.first() || !follower.wasOfferedSnapshot);
    // A new follower starts from the newest snapshot.
    follower.wasOfferedSnapshot = true;
    Optional<ModelRaftServer.Answer> answer =
        sendsSnapshot
            ? there.get().install(server, snapshot)
            : there
                .get()
                .appendEntries(
                    server,
                    follower.next - 1,
                    log.termAt(follower.next - 1),
                    log.from(follower.next, MAX_BATCH_ENTRIES),
                    server.commit());
    if (answer.isEmpty() || group.losesAnswer()) {
      return false;
    }
    if (answer.get().term() > log.term) {
      server.follow(answer.get().term(), null);
      return false;
    }
    follower.lastResponseNanos = group.time.nanoTime();
    follower.synced = Math.max(follower.synced, answer.get().synced());
    // Acknowledged entries are never resent, even if the follower has lost them.
    follower.next = Math.max(answer.get().next(), follower.synced + 1);
    if (follower.next <= log.last()) {
      scheduleReplication();
    }
    return true;
  }

  private void commit() {
    long index = log.last();
    while (index > server.commit() && !isReplicatedToMajority(index)) {
      index--;
    }
    if (index > server.commit() && log.termAt(index) == log.term) {
      server.commitTo(index);
      advanceReconfiguration();
    }
  }

  private boolean isReplicatedToMajority(long index) {
    List<String> having = new ArrayList<>(List.of(server.id()));
    followers.values().stream()
        .filter(follower -> follower.synced >= index)
        .forEach(follower -> having.add(follower.id));
    return server.conf().isMajority(having);
  }

  // ---- reconfiguration ----

  CompletableFuture<Void> change(Configuration to) {
    if (changing != null) {
      return CompletableFuture.failedFuture(new IllegalStateException("another change is made"));
    }
    CompletableFuture<Void> answer = new CompletableFuture<>();
    changing = answer;
    staged = to;
    addFollowers(to, 0);
    scheduleReplication();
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
      if (group.time.nanoTime() - follower.lastResponseNanos > 2 * TIMEOUT_NANOS) {
        staged = null;
        awaited.forEach(stopped -> stopped.senderStopped = true);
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
    scheduleReplication();
  }

  private static boolean isIn(Configuration configuration, String id) {
    return configuration.voters().contains(id)
        || configuration.listeners().contains(id)
        || configuration.oldVoters().contains(id);
  }

  private void advanceReconfiguration() {
    Entry newest = log.configuration(Long.MAX_VALUE).orElseThrow();
    if (newest.index() > server.commit()) {
      return;
    }
    Configuration now = newest.configuration();
    if (!now.isStable()) {
      server.append(new Configuration(now.voters(), now.listeners(), List.of()), ByteString.EMPTY);
      followers.keySet().removeIf(id -> !isIn(server.conf(), id));
      scheduleReplication();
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

  // ---- other leader requests ----

  void keepSending() {
    for (Follower follower : followers.values()) {
      if (isIn(server.conf(), follower.id)) {
        follower.isCaughtUp = true;
        follower.senderStopped = false;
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

  /** Steps down, and fails any pending reconfiguration. */
  void end() {
    over = true;
    finishChange(new IllegalStateException("the leader has changed"));
  }
}
