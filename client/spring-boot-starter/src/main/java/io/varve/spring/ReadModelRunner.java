package io.varve.spring;

import io.varve.client.DeadlineExceededException;
import io.varve.client.EventsGoneException;
import io.varve.client.OverloadedException;
import io.varve.client.UnavailableException;
import io.varve.client.VarveClient;
import io.varve.client.projections.CheckpointStoreException;
import io.varve.client.projections.JdbcCheckpointStore;
import io.varve.client.projections.Projection;
import io.varve.client.projections.ProjectionException;
import io.varve.client.projections.ProjectionMetrics;
import io.varve.client.projections.ProjectionRunner;
import io.varve.client.projections.ReplacedLogException;
import io.varve.client.serialization.NewerEventException;
import io.varve.client.text.Warnings;
import java.sql.Connection;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one read model, and empties its tables when that is due. Thread-safe. */
final class ReadModelRunner {
  private static final Logger LOG = LoggerFactory.getLogger(ReadModel.class);

  final ReadModelBean bean;
  final Projection<Connection> projection;
  final VarveClient client;
  final ReadModelProperties options;
  final SpringTransactions transactions;

  private final JdbcCheckpointStore store;
  private boolean hasStarted;

  /** Whether the tables may be emptied, because their events can be applied again. */
  private volatile boolean isReplayChecked;

  /** Null while it is stopped, or waits to rebuild in place. */
  private volatile @Nullable ReadModelRun run;

  ReadModelRunner(ReadModelBean bean, VarveClient client, ReadModelProperties options) {
    this.bean = bean;
    this.client = options.log() == null ? client : client.log(options.log());
    this.options = options;
    long seconds = Math.min(options.handlerTimeout().toSeconds() + 1, Integer.MAX_VALUE / 1_000);
    this.transactions = new SpringTransactions(bean.transactionManager, (int) seconds);
    this.store = transactions.store();
    this.projection = bean.projection(store, options);
  }

  /** Starts the runner, or checks a rebuild in place. An older generation is left running. */
  synchronized void prepare() {
    int live = createMissingTables();
    transactions
        .schemaWithoutCheckpoints()
        .ifPresent(
            schema ->
                Warnings.warn(
                    LOG,
                    "The checkpoint of the read model {} is outside Hibernate's default schema '{}'. A read model of that name in another schema would share it, and each would get only some events: give the connections that schema, as with spring.datasource.hikari.schema",
                    projection.name(),
                    schema));
    int generation = projection.generation();
    boolean isFirst = !hasStarted;
    hasStarted = true;
    if (live > 0 && isFirst && isResetDue()) {
      empty();
    } else if (live == 0 && bean.canReset()) {
      checkFirstReplay();
      return;
    } else if (replacesOlderGeneration() && bean.ownTablesSince() == generation) {
      // Without the cluster, the application would start on empty tables.
      var unused = client.head();
    } else if (replacesOlderGeneration()) {
      if (!bean.canReset()) {
        throw bean.refused(
            "would apply every event again to the tables of generation %s. Add an @OnReset method that empties them, or give generation %s its own tables and an @OnSwitchOver(generation = %2$s) method"
                .formatted(live, generation));
      }
      checkReplay();
      return;
    }
    start();
  }

  /** A renamed read model finds its tables filled. */
  private void checkFirstReplay() {
    try {
      checkReplay();
    } catch (UnavailableException | OverloadedException | DeadlineExceededException e) {
      LOG.debug("Read model {} starts in the background", projection, e);
    }
  }

  /** Whether {@link #goLive} takes the tables from an earlier release. */
  boolean replacesTables() {
    return replacesOlderGeneration() || (run == null && isReplayChecked);
  }

  private boolean replacesOlderGeneration() {
    int live = liveGeneration();
    return live > 0 && live < projection.generation();
  }

  /** Ends the older generation, if any, now or as soon as this one has caught up. */
  synchronized void goLive() {
    if (run == null) {
      if (isReplayChecked) {
        rebuildInPlace();
      }
      start();
    }
    running().allowSwitchOver();
  }

  /** Blocks startup until the runner, if it has started, has got as far as it may. */
  void awaitStartup() {
    if (options.waitAtStartup()) {
      Optional.ofNullable(run).ifPresent(ReadModelRun::awaitStartup);
    }
  }

  /** Returns the live generation. The application may lack the privilege to create tables. */
  private int createMissingTables() {
    try {
      return liveGeneration();
    } catch (CheckpointStoreException missing) {
      try {
        store.createTables();
      } catch (CheckpointStoreException e) {
        throw new CheckpointStoreException(
            "cannot read the checkpoint tables (%s), nor create them"
                .formatted(missing.getMessage()),
            e);
      }
      return liveGeneration();
    }
  }

  /** Returns 0 before the first start under this name. */
  private int liveGeneration() {
    return store.liveGeneration(projection.name()).orElse(0);
  }

  private boolean isResetDue() {
    if (transactions.hasRecreatedSchema() && !bean.canReset()) {
      Warnings.warn(
          LOG,
          "Hibernate has recreated its tables (ddl-auto), but the read model {} continues from its checkpoint, so its entities lack the earlier events: add an @OnReset method, which makes it start over",
          projection.name());
    }
    return options.resetAtStartup() || (transactions.hasRecreatedSchema() && bean.canReset());
  }

  private void start() {
    ReadModelRun next = new ReadModelRun(bean, client, projection, this::startRunner);
    next.begin();
    run = next;
  }

  private ProjectionRunner<Connection> startRunner() {
    if (liveGeneration() == 0) {
      if (bean.canReset()) {
        checkReplay();
      }
      rebuildInPlace();
    }
    try {
      return ProjectionRunner.start(client, projection);
    } catch (ReplacedLogException e) {
      UUID identity = client.head().logIdentity();
      if (!identity.equals(options.rebuildForLog())) {
        throw new ProjectionException(
            "the read model '%s' was built from another log. If its log was restored or replaced, empty and rebuild its tables with varve.read-models.%1$s.rebuild-for-log=%s"
                .formatted(projection.name(), identity),
            e);
      }
      empty();
      return ProjectionRunner.start(client, projection);
    }
  }

  /** The tables may hold the only trace of expired events. */
  private void checkReplay() {
    try {
      ProjectionRunner.checkReplay(client, projection);
      isReplayChecked = true;
    } catch (NewerEventException e) {
      throw new ProjectionException(
          "the read model '%s' was not emptied, because its rebuild would stop: %s. To skip the type, set ignoredTypes"
              .formatted(projection.name(), e.getMessage()),
          e);
    } catch (EventsGoneException e) {
      throw new ProjectionException(
          "the read model '%s' was not emptied, because some of its events may have expired. To rebuild it without them, set skipExpired"
              .formatted(projection.name()),
          e);
    }
  }

  private void empty() {
    if (!bean.canReset()) {
      throw bean.refused("cannot be reset without an @OnReset method, which empties its tables");
    }
    if (!bean.declared.skipExpired()) {
      checkReplay();
    }
    emptying(() -> store.reset(projection.name(), projection.generation(), unused -> bean.reset()));
  }

  private void rebuildInPlace() {
    emptying(
        () ->
            store.rebuildInPlace(
                projection.name(), projection.generation(), unused -> bean.reset()));
  }

  private interface Work {
    void run() throws Exception;
  }

  private void emptying(Work work) {
    try {
      work.run();
    } catch (Exception e) {
      throw new ProjectionException("cannot reset the read model " + projection + ": " + e, e);
    }
  }

  synchronized void reset() {
    ReadModelRun before = running();
    empty();
    // It would notice only within five seconds, and confirm waits until then.
    before.stop();
    start();
    goLive();
    awaitStartup();
  }

  synchronized void stop() {
    Optional.ofNullable(run).ifPresent(ReadModelRun::stop);
    run = null;
    isReplayChecked = false;
  }

  ReadModelRun running() {
    return current().orElseThrow(() -> bean.refused("is not running"));
  }

  Optional<ReadModelRun> current() {
    return Optional.ofNullable(run);
  }

  Optional<ProjectionMetrics> metrics() {
    return current().flatMap(ReadModelRun::metrics);
  }
}
