package io.varve.node.cluster;

import com.google.protobuf.ByteString;
import io.grpc.BindableService;
import io.varve.files.PrivateFiles;
import io.varve.metrics.MetricType;
import io.varve.metrics.Metrics;
import io.varve.metrics.Samples;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.MemberConfig;
import io.varve.node.config.QuotaOverride;
import io.varve.node.disk.DiskDamage;
import io.varve.node.disk.DiskProbe;
import io.varve.node.disk.DiskSpaceMonitor;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.disk.ReadProbe;
import io.varve.node.disk.StandAsideState;
import io.varve.node.formation.DiskNodeState;
import io.varve.node.formation.Formation;
import io.varve.node.formation.JoiningSteps;
import io.varve.node.formation.PeerEndpoint;
import io.varve.node.membership.Activation;
import io.varve.node.membership.Administration;
import io.varve.node.membership.LeaderPlacement;
import io.varve.node.membership.Members;
import io.varve.node.membership.Membership;
import io.varve.node.membership.PeerClocks;
import io.varve.node.membership.Peers;
import io.varve.node.membership.Replicator;
import io.varve.node.membership.Replicator.NotAppendedException;
import io.varve.node.membership.RosterRecords;
import io.varve.node.membership.SharedSettings;
import io.varve.node.membership.ThreadWaits;
import io.varve.node.raft.AppliedIndexWaiters;
import io.varve.node.raft.ClusterMetrics;
import io.varve.node.raft.MemberDelays;
import io.varve.node.raft.PendingEntries;
import io.varve.node.raft.RaftMember;
import io.varve.node.raft.RaftStorageFiles;
import io.varve.node.raft.RatisInternals;
import io.varve.node.raft.ReadIndexes;
import io.varve.node.raft.SnapshotSpace;
import io.varve.node.restore.Restoration;
import io.varve.node.restore.RestoreWait;
import io.varve.node.scheduling.ThreadPools;
import io.varve.node.scheduling.Time;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.PurgeProgress;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Member;
import io.varve.proto.v1.MemberLink;
import io.varve.proto.v1.MemberRole;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogReader;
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
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs this node as a cluster member: its store, its Raft server, and joining or rejoining.
 * Thread-safe.
 *
 * <p>Serve the peer service at this node's client address from startup: founding and joining depend
 * on it.
 */
public final class ClusterNode implements Replicator, Administration, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ClusterNode.class);
  private static final Duration DESCRIBE_DEADLINE = Duration.ofSeconds(1);

  /** Longer than an election, which must not send readers to other nodes. */
  private static final int MAX_LAG_SECONDS = 5;

  /** Small, because there are few peers and each sends one request at a time. */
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
  private final LeaderWatchdog watchdog;
  private final ReadProbe readProbe;
  private final RestoreWait restore;
  private final DiskDamage damage;
  private final DiskSpaceMonitor diskSpace;
  private final StallDetector stall = new StallDetector(Time.SYSTEM);
  private final ReplicationLag lag = new ReplicationLag(Time.SYSTEM);
  private final TrailingDetector trailing = new TrailingDetector();
  private volatile PurgeProgress purge = PurgeProgress.getDefaultInstance();
  private volatile long tokensVersion;
  private volatile long peersTokensVersion;
  private boolean closed;

  private ClusterNode(
      ClusterConfig config,
      Optional<NodeIdentity> identity,
      LiveStore store,
      DiskSpaceMonitor diskSpace,
      DiskDamage damage,
      Halt halt,
      Metrics metrics,
      InstantSource wall) {
    this.config = config;
    this.store = store;
    this.damage = damage;
    this.diskSpace = diskSpace;
    AppliedIndexWaiters applied = new AppliedIndexWaiters(store.core().appliedIndex());
    this.pending = new PendingEntries(applied);
    this.members =
        new Members(
            config,
            () -> store.reader().version(RosterRecords.SOURCE),
            () -> RosterRecords.read(store.reader()));
    this.peerClocks = new PeerClocks(metrics, wall);
    this.peers = new Peers(config, members, peerClocks);
    this.clock =
        new ClusterClock(
            wall,
            Time.SYSTEM,
            () -> members.otherIds().stream().filter(id -> !members.listensOnly(id)).toList(),
            peerClocks::now);
    this.timer = ThreadPools.timer("cluster-timer");
    this.peerWorker = ThreadPools.bounded("cluster-peers", 1, QUEUED_PEER_REQUESTS);
    this.pending.measure(ClusterMetrics.applyTime(metrics));
    this.reads =
        new ReadIndexes(
            config.tuning(), peers, applied, timer, ClusterMetrics.readIndexTime(metrics));
    this.settings = new SharedSettings(config, () -> config.founds() && members.version() == 0);
    SnapshotSpace snapshotSpace = new SnapshotSpace();
    this.formation =
        new Formation(
            new Formation.Parts(
                config,
                members,
                peers,
                new DiskNodeState(
                    config,
                    members,
                    store,
                    pending,
                    damage,
                    halt,
                    new RaftMember.Surroundings(members, peers, clock, snapshotSpace)),
                reads,
                settings,
                damage,
                new StandAsideState(
                    () -> diskSpace.state().level(),
                    () -> DiskProbe.failure(config.dataDirectory())),
                Time.SYSTEM,
                new ThreadWaits(),
                new SecureRandom(),
                halt),
            identity);
    this.restore = new RestoreWait(store.reader(), members, this::raft);
    this.readProbe = new ReadProbe(config.storeDirectory());
    this.watchdog = new LeaderWatchdog(members, peerClocks, readProbe);
    this.watch =
        new ClusterWatch(
            config,
            members,
            peers,
            diskSpace,
            this::raft,
            answers -> {
              raft().ifPresent(member -> watchdog.check(member, answers));
              observeProgress(answers);
              snapshotSpace.learn(answers);
              settings.compare(answers);
            },
            restore::look,
            pause -> store.core().pauseCompactions(pause));
    ClusterMetrics.register(
        metrics,
        store.reader(),
        pending,
        this::raft,
        members::otherIds,
        this::ownRole,
        formation::aside);
    metrics.samples(
        "varve_standby_lag_seconds",
        MetricType.GAUGE,
        "On a standby: its lag; it has every event acknowledged at least this long ago.",
        () ->
            members.isStandby(config.nodeId()) ? new Samples().add(lag.seconds()) : new Samples());
  }

  private void observeProgress(Map<String, ProbeResponse> answers) {
    ByteString clusterId = clusterId();
    List<ProbeResponse> sameCluster =
        answers.values().stream().filter(peer -> peer.getClusterId().equals(clusterId)).toList();
    OptionalLong leaderIndex =
        sameCluster.stream()
            .filter(peer -> peer.getRole() == MemberRole.MEMBER_ROLE_LEADER)
            .mapToLong(ProbeResponse::getAppliedIndex)
            .max();
    raft().ifPresentOrElse(member -> observeStall(member, leaderIndex), stall::reset);
    List<Long> indexes = sameCluster.stream().map(ProbeResponse::getAppliedIndex).toList();
    long applied = raft().map(RaftMember::appliedIndex).orElse(-1L);
    long newest = indexes.stream().reduce(-1L, Math::max);
    // Without a leader, nobody vouches that this is the newest index.
    lag.observe(
        leaderIndex.isPresent() || leads() ? OptionalLong.of(newest) : OptionalLong.empty(),
        applied);
    trailing.observe(indexes, applied);
    peersTokensVersion =
        sameCluster.stream().mapToLong(ProbeResponse::getTokensVersion).max().orElse(0);
  }

  private void observeStall(RaftMember member, OptionalLong leaderIndex) {
    // A member that rejects entries never learns the commit index from Raft.
    long committed = Math.max(member.commitIndex(), leaderIndex.orElse(-1));
    stall.observe(
        new StallDetector.Sample(
            member.appliedIndex(), member.snapshots().receivedBytes(), member.isInstalling()),
        committed);
  }

  /**
   * Opens the local store and starts everything else in the background.
   *
   * @throws IllegalStateException if the data directory belongs to another node, has data but no
   *     identity, or is corrupt
   */
  public static ClusterNode start(ClusterConfig config) {
    return start(config, Halt.process());
  }

  /**
   * Starts a node with a custom handler for fatal errors.
   *
   * @param halt called instead of exiting the process, on any thread
   */
  public static ClusterNode start(ClusterConfig config, Halt halt) {
    return start(config, halt, new Metrics(), InstantSource.system());
  }

  /**
   * Starts a node with the given metrics registry and clock.
   *
   * @param halt called on a fatal error, on any thread
   * @param wall the clock that timestamps entries
   */
  public static ClusterNode start(
      ClusterConfig config, Halt halt, Metrics metrics, InstantSource wall) {
    RatisInternals.verify();
    try {
      PrivateFiles.createDirectory(config.dataDirectory());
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
        .ifPresent(known -> {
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
    // An empty store is fine: a node that was stopped before founding leaves one.
    if (identity.isEmpty() && store.core().appliedIndex() >= 0) {
      store.close();
      throw historyWithoutIdentity(config);
    }
    try {
      DiskSpaceMonitor diskSpace =
          new DiskSpaceMonitor(
              config.dataDirectory(),
              config.tuning().diskReserveBytes(),
              store.reader()::statistics);
      ClusterNode node =
          new ClusterNode(config, identity, store, diskSpace, damage, halt, metrics, wall);
      node.formation.start();
      node.watch.start();
      node.readProbe.start();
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
   * Opens the store. If it is too corrupt to open, moves it aside and creates an empty one; the
   * node is then treated as having lost its disk.
   */
  private static LiveStore openStore(
      ClusterConfig config, Optional<NodeIdentity> identity, DiskDamage damage) {
    StoreOptions options = config.tuning().store();
    try {
      return LiveStore.open(config.storeDirectory(), options, damage);
    } catch (CorruptStoreException e) {
      LOG.error("The store is damaged; it is kept in {}", config.damagedStoreDirectory(), e);
      identity.ifPresent(known ->
          new RaftStorageFiles(config.raftDirectory(), known.clusterId())
              .declareLost("the store could not be opened: " + e.getMessage()));
      if (Files.exists(config.damagedStoreDirectory())) {
        // Keep the older copy, which was once complete; this store was still being refilled.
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
            + " has data but no identity: restore the file 'identity', or empty the directory to"
            + " have the cluster replace this node's data");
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

  /** Returns the reader of the default log, the same instance for the node's lifetime. */
  public LogReader reader() {
    return store.reader();
  }

  /** Gives access to all logs. */
  public LogCatalog logs() {
    return store.logs();
  }

  /** The peer service, to be served beside the client API. */
  public BindableService peerService() {
    return new PeerEndpoint(
        formation.requests(),
        () ->
            ProbeResponse.newBuilder()
                .setPurge(purge)
                .setSpeed(watchdog.speed())
                .setTokensVersion(tokensVersion)
                .setSnapshotSpaceBytes(watch.snapshotSpaceBytes())
                .setClockMillis(peerClocks.ownMillis())
                .build(),
        peerWorker,
        // A starting peer probes before it votes, so a leader knows its majority's clocks.
        asking ->
            members
                .member(asking.getFrom())
                .ifPresent(peer -> peerClocks.observe(peer.id(), asking.getClockMillis())));
  }

  /** Returns the {@link ClusterClock} that timestamps entries. */
  public InstantSource clock() {
    return clock;
  }

  /** A time that a majority's clocks have reached; empty if too few have reported. */
  public Optional<Instant> agreedTime() {
    return clock.agreed();
  }

  /** Exposes the store to code that rewrites its files. */
  public LiveStore store() {
    return store;
  }

  /**
   * Makes a blocked append pipeline count as a slow leader.
   *
   * @param blocked polled on another thread; must not block
   */
  public void watchPipeline(BooleanSupplier blocked) {
    watchdog.watchPipeline(blocked);
  }

  /**
   * Reports the version of its access tokens to the peers, and returns their newest. Never blocks.
   */
  public long exchangeTokensVersion(long own) {
    tokensVersion = own;
    return peersTokensVersion;
  }

  /** Sets the purge progress that this node reports to its peers. */
  public void setPurgeProgress(PurgeProgress progress) {
    purge = progress;
  }

  /** The peers' latest probe responses, by id; refreshed twice a second. */
  public Map<String, ProbeResponse> lastAnswers() {
    return watch.answers();
  }

  /** The current and former members. */
  public Members members() {
    return members;
  }

  /** On the leader, names a voter that is much nearer to a majority. Never blocks. */
  public Optional<String> placementRemark() {
    return raft()
        .filter(RaftMember::leads)
        .flatMap(leader ->
            LeaderPlacement.advice(watchdog.speed(), watch.answers().values(), members.voters()));
  }

  /** Describes any problems with this node's clock or the log's recorded time. */
  public List<String> clockRemarks() {
    List<String> remarks = new ArrayList<>(clock.distrust().stream().toList());
    Instant recorded = Instant.EPOCH.plus(store.reader().recordedMicros(), ChronoUnit.MICROS);
    if (recorded.isAfter(clock.instant().plus(ClusterClock.MAX_AHEAD))) {
      remarks.add(
          "the newest event is recorded in the future by this node's clock, at "
              + recorded
              + ": until then new events get that time, and the delays of new timers count from it");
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

  /** Whether this node takes part, and is not stalled. */
  public boolean ready() {
    return notReady().isEmpty();
  }

  /**
   * Whether this node reads slowly, stays behind its peers, or may lack events that another had
   * applied 5 s ago, for example because it has only just started or reaches no leader. Never
   * blocks.
   */
  public boolean isLagging() {
    return lag.seconds() > MAX_LAG_SECONDS
        || trailing.isTrailing()
        || readProbe.delay().compareTo(HandoverPolicy.MIN_DELAY) >= 0;
  }

  /** Explains why this node is not ready; empty if it is. Never blocks. */
  public Optional<String> notReady() {
    return lackOfSnapshotSpace()
        .or(() -> raft().flatMap(RaftMember::stall))
        .or(this::hungRead)
        .or(this::whyNotTakingPart)
        .or(stall::reason);
  }

  private Optional<String> hungRead() {
    return readProbe.delay().compareTo(MemberDelays.STALL) > 0
        ? Optional.of(
            "its disk hangs: a read of the store has taken over %d s"
                .formatted(MemberDelays.STALL.toSeconds()))
        : Optional.empty();
  }

  private Optional<String> lackOfSnapshotSpace() {
    return watch.answers().values().stream()
        .map(peer ->
            peer.getLinksOrDefault(config.nodeId(), MemberLink.getDefaultInstance())
                .getRefillLackingBytes())
        .filter(bytes -> bytes > 0)
        .findAny()
        .map(bytes ->
            "it needs a snapshot from the leader, and "
                + ((bytes >> 20) + 1)
                + " MiB more disk space to receive it beside its store: add the space, or stop it and empty its data directory");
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

  /** The members that missed the last probe, by id, each with the reason. */
  public Map<String, String> absentMembers() {
    return peers.absent();
  }

  /** Describes the cluster-wide settings that differ between this node and its peers. */
  public List<String> configuredDifferently() {
    return settings.differences();
  }

  /** Describes the disk problem that keeps this node out of the cluster, if any. Never blocks. */
  public Optional<String> standsAside() {
    return formation.aside();
  }

  /**
   * Registers a listener that receives the head after each applied entry or installed snapshot.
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

  /** This node's Raft role, leader and term; empty if Raft is not running. Never blocks. */
  public Optional<RaftStatus> standing() {
    return raft().map(member -> new RaftStatus(member.role(), member.leader(), member.term()));
  }

  @Override
  public Optional<String> full() {
    return watch.full();
  }

  @Override
  public long applyNanosPerAppend() {
    return pending.applyNanosPerAppend();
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
  public CompletableFuture<List<AppendOutcome>> replicate(Command command) {
    Optional<RaftMember> raft = raft();
    if (raft.isEmpty()) {
      return CompletableFuture.failedFuture(
          new NotAppendedException("this node is not participating in a cluster yet"));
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
      if (members.isStandby(member.id())) {
        response.addStandbys(described);
      } else {
        response.addMembers(described);
      }
    }
    return response.addAllRemovedMembers(members.removed()).build();
  }

  @Override
  public int activate() {
    return new Activation(config, members, peers, store.reader()::formatLevel)
        .run(formation.membership(), this);
  }

  /** The disk space that appends must leave free. Never blocks. */
  public long reservedBytes() {
    return diskSpace.state().neededBytes();
  }

  /** The space on the data directory's file system. */
  public DiskSpaceMonitor disk() {
    return diskSpace;
  }

  /** A member's client address; empty for an unknown id. Never blocks. */
  public Optional<String> clientAddress(String id) {
    return members.member(id).map(MemberConfig::clientAddress);
  }

  /** The id of the cluster that this node belongs to, 16 bytes; empty while there is none. */
  public ByteString clusterId() {
    return formation.requests().probe().getClusterId();
  }

  /**
   * Copies the store's applied state to a directory that must not exist, without pausing appends.
   * The copy is nearly free on the data directory's file system.
   */
  public void copyStore(Path directory) {
    store.copyTo(directory);
  }

  private ByteString logIdentity() {
    return store.reader().logIdentity();
  }

  /** Collects reports of corruption on this node's disk. */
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

  MemberRole ownRole() {
    return formation.requests().probe().getRole();
  }

  /** Snapshot statistics, for metrics and tests. */
  public SnapshotStatus snapshotStatus() {
    return raft()
        .map(member ->
            new SnapshotStatus(
                member.snapshots().newest().map(snapshot -> snapshot.index()).orElse(-1L),
                member.snapshots().taken(),
                member.snapshotsInstalled(),
                Duration.ofNanos(member.snapshots().maxHoldNanos())))
        .orElse(new SnapshotStatus(-1, 0, 0, Duration.ZERO));
  }

  /**
   * A node's snapshot statistics.
   *
   * @param newestIndex the Raft index of the newest snapshot, or −1 if there is none
   * @param taken snapshots taken since startup
   * @param installed snapshots installed from a leader since startup
   * @param maxHold the longest time that taking a snapshot paused applying
   */
  public record SnapshotStatus(long newestIndex, long taken, long installed, Duration maxHold) {}

  /**
   * Signals an imminent shutdown, so that this node does not start joining its cluster, which takes
   * seconds. Everything already running continues until {@link #close}.
   */
  public void closeSoon() {
    formation.closeSoon();
  }

  /** Stops Raft and closes the store. Pending entries fail with an unknown outcome. */
  @Override
  public void close() {
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
    }
    watch.close();
    readProbe.close();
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
  public QuotaOverride quotaOf(String log) {
    try {
      return QuotaOverride.of(log, reader());
    } catch (LogClosedException | StoreException unreadable) {
      return QuotaOverride.NONE;
    }
  }

  @Override
  public long bytesOf(String log) {
    try {
      return logs().find(log).map(logs()::bytes).orElse(0L);
    } catch (LogClosedException | StoreException unreadable) {
      return 0; // The append will hit the same error and report it.
    }
  }

  @Override
  public Optional<LogReader> readerOf(String log) {
    return logs().readable(log);
  }
}
