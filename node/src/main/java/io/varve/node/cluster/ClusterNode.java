package io.varve.node.cluster;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.MemberConfig;
import io.varve.node.config.OwnQuota;
import io.varve.node.disk.Abstention;
import io.varve.node.disk.DiskDamage;
import io.varve.node.disk.DiskProbe;
import io.varve.node.disk.DiskRoom;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.formation.Formation;
import io.varve.node.formation.JoiningSteps;
import io.varve.node.formation.OwnNodeOnDisk;
import io.varve.node.formation.PeerEndpoint;
import io.varve.node.membership.Activation;
import io.varve.node.membership.Administration;
import io.varve.node.membership.Members;
import io.varve.node.membership.Membership;
import io.varve.node.membership.PeerClocks;
import io.varve.node.membership.Peers;
import io.varve.node.membership.Replicator;
import io.varve.node.membership.Replicator.NotAppendedException;
import io.varve.node.membership.RosterLog;
import io.varve.node.membership.SharedSettings;
import io.varve.node.membership.ThreadWaits;
import io.varve.node.metrics.Metrics;
import io.varve.node.raft.AppliedIndexWaiters;
import io.varve.node.raft.ClusterMetrics;
import io.varve.node.raft.PendingEntries;
import io.varve.node.raft.RaftMember;
import io.varve.node.raft.RaftStorageFiles;
import io.varve.node.raft.RatisInternals;
import io.varve.node.raft.ReadIndexes;
import io.varve.node.restore.Restoration;
import io.varve.node.restore.RestoreWait;
import io.varve.node.scheduling.ThreadPools;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.PurgeProgress;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Member;
import io.varve.proto.v1.MemberLink;
import io.varve.proto.v1.MemberRole;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.Logs;
import io.varve.statemachine.Outcome;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.ratis.Halt;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.snapshot.LiveStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's part in its cluster: its store, its Raft server, its way into the cluster and back.
 * Thread-safe.
 *
 * <p>The peer service must be served at this node's client address from the start: without it the
 * cluster is neither founded nor joined.
 */
public final class ClusterNode implements Replicator, Administration, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterNode.class);
  private static final Duration DESCRIBE_DEADLINE = Duration.ofSeconds(1);

  /** How many peers' requests may wait; there are few peers, and they ask one thing at a time. */
  private static final int QUEUED_PEER_REQUESTS = 64;

  private final ClusterConfig config;
  private final LiveStore store;
  private final PendingEntries pending;
  private final Members members;
  private final Peers peers;
  private final PeerClocks peerClocks;
  private final ClusterClock clock;
  private final ScheduledExecutorService timer;
  private final ThreadPoolExecutor peerWorker;
  private final ReadIndexes reads;
  private final SharedSettings settings;
  private final Formation formation;
  private final ClusterWatch watch;
  private final RestoreWait restore;
  private final DiskDamage damage;
  private final DiskRoom room;
  private final StallDetector stall = new StallDetector(System::nanoTime);
  private volatile PurgeProgress purge = PurgeProgress.getDefaultInstance();
  private boolean closed;

  private ClusterNode(
      ClusterConfig config,
      Optional<NodeIdentity> identity,
      LiveStore store,
      DiskRoom room,
      DiskDamage damage,
      Halt halt,
      Metrics metrics,
      InstantSource wall) {
    this.config = config;
    this.store = store;
    this.damage = damage;
    this.room = room;
    AppliedIndexWaiters applied = new AppliedIndexWaiters(store.core().appliedIndex());
    this.pending = new PendingEntries(applied);
    this.members =
        new Members(
            config,
            () -> store.reader().version(RosterLog.SOURCE),
            () -> RosterLog.read(store.reader()));
    this.peerClocks = new PeerClocks(metrics, wall);
    this.peers = new Peers(config, members, peerClocks);
    this.clock =
        new ClusterClock(
            wall,
            System::nanoTime,
            () -> members.otherIds().stream().filter(id -> !members.listensOnly(id)).toList(),
            peerClocks::now);
    this.timer = ThreadPools.timer("cluster-timer");
    this.peerWorker = ThreadPools.bounded("cluster-peers", 1, QUEUED_PEER_REQUESTS);
    this.pending.measure(ClusterMetrics.applyTime(metrics));
    this.reads =
        new ReadIndexes(
            config.tuning(), peers, applied, timer, ClusterMetrics.readIndexTime(metrics));
    this.settings = new SharedSettings(config, () -> config.founds() && members.version() == 0);
    this.formation =
        new Formation(
            new Formation.Parts(
                config,
                members,
                peers,
                new OwnNodeOnDisk(
                    config,
                    members,
                    store,
                    pending,
                    damage,
                    halt,
                    new RaftMember.Surroundings(members, peers, clock)),
                reads,
                settings,
                damage,
                new Abstention(
                    () -> room.state().level(), () -> DiskProbe.failure(config.dataDirectory())),
                new ThreadWaits(),
                new SecureRandom(),
                halt),
            identity);
    this.restore = new RestoreWait(store.reader(), members, this::raft);
    this.watch =
        new ClusterWatch(
            config,
            members,
            peers,
            room,
            this::raft,
            answers -> {
              raft().ifPresentOrElse(member -> observeProgress(member, answers), stall::reset);
              settings.compare(answers);
              restore.look();
            },
            pause -> store.core().pauseCompactions(pause));
    ClusterMetrics.register(
        metrics,
        store.reader(),
        pending,
        this::raft,
        members::otherIds,
        this::ownRole,
        formation::aside);
  }

  private void observeProgress(RaftMember member, Map<String, ProbeResponse> answers) {
    // A member that rejects entries never learns the commit index from Raft.
    ByteString clusterId = clusterId();
    long committed =
        answers.values().stream()
            .filter(peer -> peer.getRole() == MemberRole.MEMBER_ROLE_LEADER)
            .filter(peer -> peer.getClusterId().equals(clusterId))
            .mapToLong(ProbeResponse::getAppliedIndex)
            .reduce(member.commitIndex(), Math::max);
    stall.observe(
        new StallDetector.Sample(
            member.appliedIndex(), member.snapshots().receivedBytes(), member.isInstalling()),
        committed);
  }

  /**
   * Opens the local store and starts everything else in the background.
   *
   * @throws IllegalStateException if the data directory cannot be this node's: another node's, a
   *     history without an identity, or damaged
   */
  public static ClusterNode start(ClusterConfig config) {
    return start(config, Halt.process());
  }

  /**
   * The same, with something else than ending the process to do when the node must not go on.
   *
   * @param halt what to do; may be called on any thread
   */
  public static ClusterNode start(ClusterConfig config, Halt halt) {
    return start(config, halt, new Metrics(), InstantSource.system());
  }

  /**
   * The same, with metrics that somebody looks at.
   *
   * @param halt what to do; may be called on any thread
   * @param wall the clock that entries are stamped by
   */
  public static ClusterNode start(
      ClusterConfig config, Halt halt, Metrics metrics, InstantSource wall) {
    RatisInternals.verify();
    try {
      Files.createDirectories(config.dataDirectory());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (Restoration.isUnfinished(config)) {
      throw new IllegalStateException(
          config.dataDirectory()
              + " has a restore that was not finished: run it again, or empty the directory");
    }
    Optional<NodeIdentity> identity = NodeIdentity.load(config.identityFile());
    identity
        .filter(known -> !known.nodeId().equals(config.nodeId()))
        .ifPresent(
            known -> {
              throw new IllegalStateException(
                  config.dataDirectory()
                      + " belongs to node "
                      + known.nodeId()
                      + ", not "
                      + config.nodeId());
            });
    if (identity.isEmpty() && !isEmpty(config.raftDirectory())) {
      throw historyWithoutIdentity(config);
    }
    DiskDamage damage = new DiskDamage();
    LiveStore store = openStore(config, identity, damage);
    // One that waited for its founding and was stopped has a store, too, with nothing in it.
    if (identity.isEmpty() && store.core().appliedIndex() >= 0) {
      store.close();
      throw historyWithoutIdentity(config);
    }
    try {
      DiskRoom room =
          new DiskRoom(
              config.dataDirectory(),
              config.tuning().diskReserveBytes(),
              store.reader()::statistics);
      ClusterNode node =
          new ClusterNode(config, identity, store, room, damage, halt, metrics, wall);
      node.formation.start();
      node.watch.start();
      return node;
    } catch (IOException e) {
      store.close();
      throw new UncheckedIOException(e);
    } catch (RuntimeException | Error e) {
      store.close();
      throw e;
    }
  }

  /**
   * Opens the store. One that is too damaged to be opened is put aside, and an empty one begun: the
   * node counts as one with a lost disk from then on.
   */
  private static LiveStore openStore(
      ClusterConfig config, Optional<NodeIdentity> identity, DiskDamage damage) {
    StoreOptions options = config.tuning().store();
    try {
      return LiveStore.open(config.storeDirectory(), options, damage);
    } catch (CorruptStoreException e) {
      LOG.error("The store is damaged; it is kept in {}", config.damagedStoreDirectory(), e);
      identity.ifPresent(
          known ->
              new RaftStorageFiles(config.raftDirectory(), known.clusterId())
                  .declareLost("the store could not be opened: " + e.getMessage()));
      if (Files.exists(config.damagedStoreDirectory())) {
        // That one is older and was whole once; this one was still being filled from the peers.
        FileTrees.delete(config.storeDirectory());
      } else {
        FileTrees.rename(config.storeDirectory(), config.damagedStoreDirectory());
      }
      return LiveStore.open(config.storeDirectory(), options, damage);
    }
  }

  private static IllegalStateException historyWithoutIdentity(ClusterConfig config) {
    return new IllegalStateException(
        config.dataDirectory()
            + " holds a history but no identity: bring the file 'identity' back, or, if the"
            + " cluster is to replace this node's data, empty the directory");
  }

  private static boolean isEmpty(Path directory) {
    if (!Files.exists(directory)) {
      return true;
    }
    try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
      return !stream.iterator().hasNext();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reads what this node has applied. The same object for the node's whole life. */
  public LogReader reader() {
    return store.reader();
  }

  /** The same for the logs beside the default one. */
  public Logs logs() {
    return store.logs();
  }

  /** The peer service, to be served beside the client API. */
  public BindableService peerService() {
    return new PeerEndpoint(
        formation.requests(),
        () ->
            ProbeResponse.newBuilder()
                .setPurge(purge)
                .setClockMillis(peerClocks.ownMillis())
                .build(),
        peerWorker,
        // A peer that starts asks before it votes, so a leader has heard the clocks of its
        // majority.
        asking ->
            members
                .member(asking.getFrom())
                .ifPresent(peer -> peerClocks.heard(peer.id(), asking.getClockMillis())));
  }

  /** The clock to stamp entries by: this node's own, unless that is evidently ahead. */
  public InstantSource clock() {
    return clock;
  }

  /** A time that the clocks of a majority have reached; empty = too few have told. */
  public Optional<Instant> agreedTime() {
    return clock.agreed();
  }

  /** The store, for who rewrites its files. */
  public LiveStore store() {
    return store;
  }

  /** What this node tells its peers of its purge from now on. */
  public void tell(PurgeProgress progress) {
    purge = progress;
  }

  /** What the other members said when they were asked last, twice a second; by id. */
  public Map<String, ProbeResponse> lastAnswers() {
    return watch.answers();
  }

  /** Who belongs to the cluster, and who did. */
  public Members members() {
    return members;
  }

  /** What is wrong with this node's clock or with the log's recorded time, for people. */
  public List<String> clockRemarks() {
    List<String> remarks = new ArrayList<>(clock.distrust().stream().toList());
    Instant recorded = Instant.EPOCH.plus(store.reader().recordedMicros(), ChronoUnit.MICROS);
    if (recorded.isAfter(clock.instant().plus(ClusterClock.MOST_AHEAD))) {
      remarks.add(
          "the newest event is recorded in the future by this node's clock, at "
              + recorded
              + ": new events get that time until then");
    }
    return remarks;
  }

  /**
   * Whether this node votes, knows a leader, and has once applied everything that was acknowledged
   * before it started.
   */
  public boolean takesPart() {
    return whyNotTakingPart().isEmpty();
  }

  /** Whether this node takes part, and is not stalled behind the others. */
  public boolean ready() {
    return notReady().isEmpty();
  }

  /** Why it is not ready, for people; empty if it is. Never blocks. */
  public Optional<String> notReady() {
    return whyNotTakingPart().or(stall::reason);
  }

  private Optional<String> whyNotTakingPart() {
    List<String> reasons = new ArrayList<>();
    if (!formation.caughtUp()) {
      reasons.add(formation.waitsFor());
    } else if (leader().isEmpty()) {
      reasons.add("it knows no leader");
    }
    restore.why().ifPresent(reasons::add);
    if (reasons.isEmpty()) {
      return Optional.empty();
    }
    reasons.addAll(absentMembers().values());
    reasons.addAll(settings.differences());
    return Optional.of(String.join("; ", reasons));
  }

  /** The members that did not answer when they were asked last, by id; why, for people. */
  public Map<String, String> absentMembers() {
    return peers.absent();
  }

  /** Where this node and its peers were told otherwise, though they must be told alike. */
  public List<String> configuredDifferently() {
    return settings.differences();
  }

  /**
   * Why this node takes part in nothing although it could: its disk does not take what it must
   * write. Empty when it does. Never blocks.
   */
  public Optional<String> standsAside() {
    return formation.aside();
  }

  /**
   * Hears of the head whenever an entry was applied or a snapshot installed.
   *
   * @param headListener called on the apply thread; must be short and must not block or throw
   */
  public void onApplied(LongConsumer headListener) {
    pending.addHeadListener(headListener);
  }

  @Override
  public boolean leads() {
    return raft().filter(RaftMember::leads).isPresent() && !logIdentity().isEmpty();
  }

  /** This node's part in the cluster as it is now; empty if it has none yet. Never blocks. */
  public Optional<Standing> standing() {
    return raft().map(member -> new Standing(member.role(), member.leader(), member.term()));
  }

  @Override
  public Optional<String> full() {
    return watch.full();
  }

  @Override
  public Optional<String> holdsBack() {
    return restore.why();
  }

  @Override
  public Optional<String> leader() {
    return raft().flatMap(RaftMember::leader);
  }

  @Override
  public CompletableFuture<List<Outcome>> replicate(Command command) {
    Optional<RaftMember> raft = raft();
    if (raft.isEmpty()) {
      return CompletableFuture.failedFuture(
          new NotAppendedException("this node takes no part in a cluster yet"));
    }
    return raft.get().replicate(command.toByteArray(), command.getAppendBatch().getAppendsCount());
  }

  @Override
  public CompletableFuture<Void> readBarrier() {
    return reads.barrier();
  }

  @Override
  public void announceCommit() {
    raft().ifPresent(RaftMember::announceCommit);
  }

  @Override
  public DescribeResponse describe() {
    Map<String, ProbeResponse> answers = peers.probe(DESCRIBE_DEADLINE);
    ProbeResponse own = formation.requests().probe();
    DescribeResponse.Builder response =
        DescribeResponse.newBuilder()
            .setClusterId(own.getClusterId())
            .setLogIdentity(logIdentity())
            .setNodeId(config.nodeId())
            .setLeaderId(
                own.getLeaderId().isEmpty()
                    ? JoiningSteps.leaderOf(answers, own.getClusterId()).orElse("")
                    : own.getLeaderId())
            .setTerm(own.getTerm())
            .setFormatLevel(store.reader().formatLevel());
    Map<String, MemberLink> links = answers.getOrDefault(response.getLeaderId(), own).getLinksMap();
    for (MemberConfig member : members.refresh().all()) {
      Member.Builder described =
          Member.newBuilder()
              .setId(member.id())
              .setClientAddress(member.clientAddress())
              .setPeerAddress(member.peerAddress())
              .setListener(members.listensOnly(member.id()))
              .setRole(MemberRole.MEMBER_ROLE_UNSPECIFIED);
      ProbeResponse answer = member.id().equals(config.nodeId()) ? own : answers.get(member.id());
      if (answer != null) {
        described
            .setReachable(true)
            .setRole(answer.getRole())
            .setHead(answer.getHead())
            .setAppliedIndex(answer.getAppliedIndex())
            .setFormatLevel(answer.getFormatLevel())
            .setDiverged(answer.getDiverged());
      }
      Optional.ofNullable(links.get(member.id())).ifPresent(described::setLink);
      response.addMembers(described);
    }
    return response.addAllRemovedMembers(members.removed()).build();
  }

  @Override
  public int activate() {
    return new Activation(config, members, peers, store.reader()::formatLevel)
        .run(formation.membership(), this);
  }

  /** How many bytes the data directory's file system keeps free of appends. Never blocks. */
  public long reservedBytes() {
    return room.state().neededBytes();
  }

  /** The space on the data directory's file system. */
  public DiskRoom disk() {
    return room;
  }

  /** Where clients reach a member; empty = there is none of that id. Never blocks. */
  public Optional<String> clientAddress(String id) {
    return members.member(id).map(MemberConfig::clientAddress);
  }

  /** The id of the cluster that this node belongs to, 16 bytes; empty while there is none. */
  public ByteString clusterId() {
    return formation.requests().probe().getClusterId();
  }

  /**
   * Copies the store, with everything that is applied here by now, to a directory that must not
   * exist; on the data directory's file system it costs next to nothing. Appends go on meanwhile.
   */
  public void copyStore(Path directory) {
    store.copyTo(directory);
  }

  private ByteString logIdentity() {
    return store.reader().logIdentity();
  }

  /** What was found damaged on this node's disk; whoever finds something tells it here. */
  DiskDamage damage() {
    return damage;
  }

  @Override
  public Membership membership() {
    return formation.membership();
  }

  @Override
  public String memberAddresses() {
    return members.addresses();
  }

  /** The running Raft server, if there is one. */
  public Optional<RaftMember> raft() {
    return formation.member().map(RaftMember.class::cast);
  }

  /** What this node does now. */
  MemberRole ownRole() {
    return formation.requests().probe().getRole();
  }

  /** What the snapshots of this node have cost; for metrics and tests. */
  public SnapshotStatus snapshotStatus() {
    return raft()
        .map(
            member ->
                new SnapshotStatus(
                    member.snapshots().newest().map(snapshot -> snapshot.index()).orElse(-1L),
                    member.snapshots().taken(),
                    member.snapshotsInstalled(),
                    Duration.ofNanos(member.snapshots().maxHoldNanos())))
        .orElse(new SnapshotStatus(-1, 0, 0, Duration.ZERO));
  }

  /**
   * What the snapshots of a node have cost.
   *
   * @param newestIndex the Raft index of the newest one, −1 = none
   * @param taken how many were taken since the node started
   * @param installed how many it was sent by a leader and has adopted since then
   * @param maxHold the longest apply was held while one was taken
   */
  public record SnapshotStatus(long newestIndex, long taken, long installed, Duration maxHold) {}

  /**
   * The node will be closed soon: one that takes no part in its cluster yet does not begin to,
   * which would take seconds. Whatever runs goes on until {@link #close}.
   */
  public void closeSoon() {
    formation.closeSoon();
  }

  /** Stops taking part and closes the store. Entries not yet answered end as unknown. */
  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    watch.close();
    reads.close();
    formation.close(peers::close);
    pending.failAll(new IllegalStateException("the node is closed"));
    peerWorker.shutdownNow();
    timer.shutdownNow();
    peers.close();
    store.close();
    ThreadPools.close(peerWorker);
    ThreadPools.close(timer);
  }

  @Override
  public OwnQuota quotaOf(String log) {
    try {
      return OwnQuota.of(log, reader());
    } catch (LogClosedException | StoreException unreadable) {
      return OwnQuota.NONE;
    }
  }

  @Override
  public long bytesOf(String log) {
    try {
      return logs().find(log).map(logs()::bytes).orElse(0L);
    } catch (LogClosedException | StoreException unreadable) {
      return 0; // The append meets the same fault, and is told of it.
    }
  }

  @Override
  public Optional<LogReader> readerOf(String log) {
    return log.isEmpty()
        ? Optional.of(reader())
        : logs().find(log).filter(found -> !found.dropped()).map(logs()::reader);
  }
}
