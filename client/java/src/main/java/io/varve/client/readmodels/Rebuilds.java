package io.varve.client.readmodels;

import io.varve.client.EventsGoneException;
import io.varve.client.LogDescription;
import io.varve.client.LogMovedException;
import io.varve.client.LogNotFoundException;
import io.varve.client.VarveClient;
import io.varve.client.internal.projections.logs.JdbcRebuild;
import io.varve.client.internal.text.Warnings;
import io.varve.client.projections.CheckpointStoreException;
import io.varve.client.projections.ProjectionException;
import io.varve.client.projections.ProjectionRunner;
import io.varve.client.projections.TransactionalWork;
import io.varve.client.serialization.NewerEventException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides from the stored facts whether a read model's tables must be emptied before it runs.
 * Thread-safe. Errors name the starter's annotations too, because it runs its read models here.
 */
final class Rebuilds {
  private static final Logger LOG = LoggerFactory.getLogger(ReadModel.class);

  enum Kind {
    /** Continue from the checkpoint, or begin on own tables that need no emptying. */
    NONE,
    BESIDE_LIVE,
    IN_PLACE,
    /** In place, although the generation is live. */
    AGAIN
  }

  /** A rebuild that has been checked, for the log with this identity. */
  record Plan(Kind kind, UUID log) {
    boolean takesLiveTables() {
      return kind == Kind.IN_PLACE || kind == Kind.AGAIN;
    }
  }

  private final VarveClient client;
  private final ReadModel model;
  private final JdbcRebuild stored;
  private final String name;
  private final int generation;

  Rebuilds(VarveClient client, ReadModel model) {
    this.client = client;
    this.model = model;
    this.stored = new JdbcRebuild(model.projection, model.prefix);
    this.name = model.projection.name();
    this.generation = model.projection.generation();
  }

  /** The logs with the prefix that this cluster serves. */
  List<LogDescription> logs() {
    return client.logs().list(model.prefix.orElseThrow()).stream()
        .filter(log -> log.movedTo().isEmpty())
        .toList();
  }

  /** Looks first, because the application may lack the privilege to create tables. */
  void createMissingTables() {
    try {
      liveGeneration();
    } catch (CheckpointStoreException missing) {
      try {
        model.store.createTables();
      } catch (CheckpointStoreException e) {
        throw new CheckpointStoreException(
            "cannot read the checkpoint tables (%s), nor create them"
                .formatted(missing.getMessage()),
            e);
      }
    }
  }

  /** Returns 0 before the first start under this name. */
  int liveGeneration() {
    return model.store.liveGeneration(name).orElse(0);
  }

  boolean replacesOlderGeneration() {
    int live = liveGeneration();
    return live > 0 && live < generation;
  }

  /** Whether this generation's tables are incomplete, rather than only behind the log. */
  boolean isUnfinished() {
    // In this order, since a newer generation deletes the mark.
    boolean isMarked = stored.isUnfinished();
    int live = liveGeneration();
    return isMarked || (live > 0 && live != generation);
  }

  void recordSelection() {
    stored.recordSelection();
  }

  void finish() {
    stored.finish();
  }

  /**
   * Returns what a start must do, and throws if that could lose or repeat events. Changes nothing.
   *
   * @param reset whether to empty the tables of a live generation too
   */
  Plan plan(boolean reset) {
    List<LogDescription> logs = model.prefix.isPresent() ? logs() : List.of();
    // A prefix stands in for the log, and so is fixed for a generation too.
    UUID log =
        model
            .prefix
            .map(prefix -> UUID.nameUUIDFromBytes(prefix.getBytes(StandardCharsets.UTF_8)))
            .orElseGet(() -> client.head().logIdentity());
    // In this order, since another instance may begin meanwhile.
    int live = liveGeneration();
    Map<Integer, UUID> generations = stored.generations();
    Kind kind = kind(reset, log, live, generations);
    Plan plan = new Plan(kind, log);
    if (kind == Kind.NONE && model.prefix.isPresent()) {
      checkLogs(logs);
    }
    // The generation that is reset has passed all events, so only expiry could stop its replay.
    boolean isSafe = kind == Kind.AGAIN && model.skipsExpired;
    if (plan.takesLiveTables() && model.onReset.isPresent() && !isSafe) {
      if (model.prefix.isEmpty()) {
        checkReplay(client);
      }
      logs.forEach(this::checkReplay);
    }
    return plan;
  }

  /** Without this, the read model would start on the rows of the restored logs. */
  private void checkLogs(List<LogDescription> logs) {
    Map<String, UUID> built = stored.logs();
    for (LogDescription log : logs) {
      if (!built.getOrDefault(model.nameIn(log.name()), log.identity()).equals(log.identity())) {
        throw new ProjectionException(
            "the read model '%s' was built from another log named '%s'. If that was restored, raise the generation to rebuild"
                .formatted(name, log.name()));
      }
    }
  }

  private Kind kind(boolean reset, UUID log, int live, Map<Integer, UUID> generations) {
    UUID own = generations.get(generation);
    if (reset && live > 0) {
      requireOnReset("cannot be reset");
      return Kind.AGAIN;
    }
    if (live > generation) {
      throw new ProjectionException(
          "generation %s of the read model '%s' was replaced by %s: to roll back, raise the generation above that"
              .formatted(generation, name, live));
    }
    if (own != null && !own.equals(log)) {
      if (model.prefix.isPresent()) {
        throw new ProjectionException(
            "the read model '%s' was built from other logs than '%s*': raise its generation"
                .formatted(name, model.prefix.get()));
      }
      if (model.rebuildForLog.filter(log::equals).isEmpty()) {
        throw new ProjectionException(
            "the read model '%s' was built from another log. If its log was restored or replaced, empty and rebuild its tables with rebuildForLog(%s), or in Spring with varve.read-models.%1$s.rebuild-for-log=%2$s, or raise its generation"
                .formatted(name, log));
      }
      requireOnReset("cannot be rebuilt for another log");
      return Kind.IN_PLACE;
    }
    if (live == 0 || (live == generation && own == null)) {
      if (model.onReset.isEmpty()) {
        Warnings.warn(
            LOG,
            "Read model {} has no checkpoint, and starts from the first event without emptying its tables, so any rows that they have would count twice: add onReset, or in Spring an @OnReset method",
            model);
      }
      return Kind.IN_PLACE;
    }
    if (live == generation) {
      return Kind.NONE;
    }
    return model.hasOwnTables ? besideLive(live, generations) : inPlace(live, generations);
  }

  private Kind besideLive(int live, Map<Integer, UUID> generations) {
    if (model.resetsBeforeSwitchOver) {
      return Kind.BESIDE_LIVE;
    }
    if (!generations.containsKey(generation)
        && generations.keySet().stream().anyMatch(other -> other != live)) {
      Warnings.warn(
          LOG,
          "Read model {} follows a switch-over or an aborted rebuild, and does not empty its tables, so any rows that they have would count twice: set resetBeforeSwitchOver, or in Spring @OnSwitchOver(reset = true), and raise the generation",
          model);
    }
    return Kind.NONE;
  }

  private Kind inPlace(int live, Map<Integer, UUID> generations) {
    requireOnReset("would apply every event again to the tables of generation " + live);
    // A switch-over keeps the checkpoints of the generation that it has ended.
    if (model.onSwitchOver.isEmpty()
        && generations.keySet().stream().anyMatch(other -> other < live)) {
      Warnings.warn(
          LOG,
          "Read model {} replaces generation {}, which went live by a switch-over, but does not switch the views. If they show other tables than its own, readers get no more events or erasures: add onSwitchOver, or in Spring an @OnSwitchOver method, and raise the generation",
          model,
          live);
    }
    return Kind.IN_PLACE;
  }

  private void requireOnReset(String otherwise) {
    if (model.onReset.isEmpty()) {
      throw new IllegalStateException(
          "the read model '%s' %s, because nothing empties its tables: add onReset, or in Spring an @OnReset method"
              .formatted(name, otherwise));
    }
  }

  private void checkReplay(LogDescription log) {
    try {
      checkReplay(client.log(log.name()));
    } catch (LogNotFoundException | LogMovedException left) {
      LOG.debug("The log {} has left the cluster", log.name(), left);
    }
  }

  /** The tables may hold the only trace of expired events. */
  private void checkReplay(VarveClient log) {
    try {
      ProjectionRunner.checkReplay(log, model.projectionOf(log.logName()));
    } catch (NewerEventException e) {
      throw new ProjectionException(
          "the read model '%s' was not emptied, because its rebuild would stop in the log '%s': %s. To skip the type, list it in ignoring(…), or in Spring in ignoredTypes"
              .formatted(name, log.logName(), e.getMessage()),
          e);
    } catch (EventsGoneException e) {
      throw new ProjectionException(
          "the read model '%s' was not emptied, because some of its events may have expired in the log '%s'. To rebuild it without them, set skipExpired"
              .formatted(name, log.logName()),
          e);
    }
  }

  /** Empties the tables as planned, unless another instance has done so. */
  void begin(Plan plan) {
    TransactionalWork<Connection> inPlace =
        connection -> {
          empty(connection);
          pointViews(connection);
        };
    try {
      switch (plan.kind) {
        case NONE -> {}
        case BESIDE_LIVE -> stored.beginBesideLive(plan.log, this::empty);
        case IN_PLACE -> stored.beginInPlace(plan.log, inPlace);
        case AGAIN -> stored.beginAgain(plan.log, inPlace);
      }
    } catch (Exception e) {
      throw new ProjectionException("cannot reset the read model " + model + ": " + e, e);
    }
  }

  private void empty(Connection connection) throws Exception {
    if (model.onReset.isPresent()) {
      model.onReset.get().run(connection);
    }
  }

  void pointViews(Connection connection) throws Exception {
    if (model.onSwitchOver.isPresent()) {
      model.onSwitchOver.get().run(connection);
    }
  }
}
