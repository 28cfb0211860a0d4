package io.varve.node.moves;

import io.varve.metrics.MetricType;
import io.varve.metrics.Metrics;
import io.varve.metrics.Samples;
import io.varve.node.backup.BackupRecords;
import io.varve.node.groups.GroupImages;
import io.varve.node.leader.LeaderContext;
import io.varve.node.records.MoveRecord;
import io.varve.node.removal.RelatedLogs;
import io.varve.node.schemas.SchemaChanges;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.DescribeMoveRequest;
import io.varve.proto.v1.DescribeMoveResponse;
import io.varve.proto.v1.GetErasureStatusResponse;
import io.varve.proto.v1.ListMovesResponse;
import io.varve.proto.v1.LogContext;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.LogMoveOrBuilder;
import io.varve.proto.v1.MoveState;
import io.varve.proto.v1.Reaction;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogImage;
import io.varve.statemachine.StoredGroups;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Reports moves. Works on any node. Thread-safe; blocks its caller. */
public final class MoveStatus {
  private static final int MAX_LISTED = 1_000;
  private static final int MAX_LINKED = 100;
  private static final List<MoveState> UNFINISHED =
      List.of(
          MoveState.MOVE_STATE_SEALED,
          MoveState.MOVE_STATE_ARRIVING,
          MoveState.MOVE_STATE_RELEASED);

  private final LeaderContext leader;
  private final SchemaChanges schemas;
  private final Supplier<List<MoveRecord>> unfinished;
  private final FormerClusters formerClusters;
  private final KnownCopies copies;

  public MoveStatus(LeaderContext leader, SchemaChanges schemas, RelatedLogs related) {
    this.leader = leader;
    this.schemas = schemas;
    this.formerClusters = new FormerClusters(leader.defaultLog());
    this.copies = new KnownCopies(leader.defaultLog(), related);
    this.unfinished =
        MoveRecord.ALL.follow(
            leader.defaultLog(),
            all ->
                all.filter(record -> UNFINISHED.contains(record.move().getState()))
                    .sorted(
                        Comparator.comparing((MoveRecord record) ->
                                record.move().getState() == MoveState.MOVE_STATE_RELEASED)
                            .thenComparingLong(MoveRecord::position))
                    .toList());
  }

  /** A state as messages, JSON and metrics name it. */
  public static String word(LogMoveOrBuilder move) {
    return switch (move.getState()) {
      case MOVE_STATE_OPEN -> "open";
      case MOVE_STATE_SEALED -> "sealed";
      case MOVE_STATE_RELEASED -> "released";
      case MOVE_STATE_ARRIVING -> "arriving";
      case MOVE_STATE_UNSPECIFIED, UNRECOGNIZED -> move.getMovedTo().isEmpty() ? "absent" : "moved";
    };
  }

  /** Whether the last move was aborted or undone, and its target may still have a copy. */
  public static boolean isAborted(LogMoveOrBuilder move) {
    return move.getState() == MoveState.MOVE_STATE_OPEN
        && move.getNumber() > move.getArrival()
        && !move.getPeer().isEmpty();
  }

  public static Instant since(LogMove move) {
    return Instant.ofEpochSecond(move.getSince().getSeconds(), move.getSince().getNanos());
  }

  /** Registers the gauge that shows stuck moves. */
  public void measure(Metrics metrics) {
    metrics.samples(
        "varve_log_move_seconds",
        MetricType.GAUGE,
        "Time that the oldest unfinished move has spent in each state; 0 = no such move.",
        () -> {
          Samples samples = new Samples();
          for (MoveState state : UNFINISHED) {
            long seconds =
                unfinished.get().stream()
                    .map(MoveRecord::move)
                    .filter(move -> move.getState() == state)
                    .mapToLong(move ->
                        Math.max(1, Duration.between(since(move), leader.now()).toSeconds()))
                    .max()
                    .orElse(0);
            samples.add(seconds, "state", word(LogMove.newBuilder().setState(state)));
          }
          return samples;
        });
  }

  public ListMovesResponse list(Predicate<String> visible) {
    leader.catchUp();
    ListMovesResponse.Builder response = ListMovesResponse.newBuilder();
    unfinished.get().stream()
        .filter(record -> visible.test(record.log()))
        .limit(MAX_LISTED)
        .forEach(record -> response.putMoves(record.log(), record.move()));
    return response.build();
  }

  public DescribeMoveResponse describe(DescribeMoveRequest request) {
    leader.catchUp();
    String name = request.getLog();
    Optional<CatalogEntry> log = leader.logs().find(name);
    DescribeMoveResponse.Builder response =
        DescribeMoveResponse.newBuilder()
            .setBackedUp(
                BackupRecords.lastHead(leader.defaultLog())
                    >= MoveRecord.ALL
                        .get(leader.defaultLog(), name)
                        .map(MoveRecord::position)
                        .orElse(0L));
    log.ifPresent(entry -> response.setMove(entry.move()).setDropped(entry.dropped()));
    if (request.getWithContext()) {
      List<Capability> used =
          log.filter(CatalogEntry::isReadable)
              .map(entry -> leader.logs().readImage(entry, LogImage::capabilities))
              .orElse(List.of());
      response
          .getContextBuilder()
          .setFormatLevel(leader.defaultLog().formatLevel())
          .setHasErasedFields(used.contains(Capability.FIELD_ERASURE))
          .setHasPositionIds(used.contains(Capability.POSITION_IDS))
          .setHasLabelExpiryMarks(used.contains(Capability.LABEL_EXPIRY_MARKS))
          .setHasShares(used.contains(Capability.SHARES))
          .setHasIndexes(used.contains(Capability.INDEXES))
          .setTimersPaused(used.contains(Capability.PAUSED_TIMERS))
          .setHasTimers(used.contains(Capability.TIMERS))
          .addAllPrefixGroups(GroupImages.prefixGroups(leader.logs(), name))
          .setHasFormerFilters(GroupImages.hasFormerFilters(leader.logs(), name))
          .addAllPrefixSchemas(schemas.inherited(name));
      if (log.filter(CatalogEntry::isReadable).isPresent()) {
        addLinks(name, response.getContextBuilder());
      }
    }
    return response.build();
  }

  /** Adds the logs that reactions link with this one, and their groups. */
  private void addLinks(String name, LogContext.Builder context) {
    LogCatalog logs = leader.logs();
    Set<String> linked = new TreeSet<>();
    Set<String> groups = new TreeSet<>();
    for (CatalogEntry holder : logs.all()) {
      for (Reaction mark : logs.readImage(holder, LogImage::reactions)) {
        boolean heldHere = holder.name().equals(name);
        if (heldHere != mark.getLog().equals(name)
            && linked.size() < MAX_LINKED
            && logs.find(mark.getLog()).filter(CatalogEntry::dropped).isEmpty()) {
          linked.add(heldHere ? mark.getLog() : holder.name());
          StoredGroups.of(mark, logs).ifPresent(group -> groups.add(group.getName().getName()));
        }
      }
    }
    context.addAllLinkedLogs(linked).addAllLinkedGroups(groups);
  }

  /** Adds the copies of the caller's logs that a purge does not reach. */
  public GetErasureStatusResponse withCopies(
      GetErasureStatusResponse status, Predicate<String> visible) {
    return formerClusters.addTo(status, visible).toBuilder()
        .addAllPending(copies.restored(visible))
        .addAllCopies(copies.describe(visible))
        .build();
  }
}
