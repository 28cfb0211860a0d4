package io.varve.client.projections;

import io.varve.client.internal.projections.stores.Layout;
import io.varve.client.internal.projections.stores.ParkedSources;
import io.varve.client.internal.projections.stores.StoreChecks;
import io.varve.client.internal.projections.stores.UnknownGenerationException;
import io.varve.client.internal.projections.time.Clock;
import io.varve.client.projections.LocalProjection.Generation;
import io.varve.client.projections.LocalProjection.Partition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Base class of the in-process, non-transactional stores. Subclasses provide persistence.
 * Thread-safe.
 */
abstract class LocalStore implements CheckpointStore<NoTransaction> {

  /** No other process uses this store, so leases from before a restart do not count. */
  private final UUID identity = UUID.randomUUID();

  // All guarded by this.
  private final Map<String, LocalProjection> projections = new HashMap<>();
  private final Set<String> switching = new HashSet<>();

  /** Loads a projection's persisted state, if any. */
  abstract Optional<LocalProjection> load(String projection);

  /** Persists a change before it becomes visible; called by one thread at a time. */
  abstract void store(String projection, LocalProjection changed);

  /** Loads a generation's selection, or the empty string; called by one thread at a time. */
  abstract String loadSelection(String key);

  abstract void storeSelection(String key, String selection);

  @Override
  public final boolean transactional() {
    return false;
  }

  @Override
  public final Optional<UUID> identity(String projection) {
    return Optional.of(identity);
  }

  @Override
  public final synchronized void open(
      String projection, int generation, int partitions, boolean shared, UUID logIdentity) {
    StoreChecks.requireName(projection);
    StoreChecks.requireGeneration(generation);
    LocalProjection known = known(projection);
    Generation existing = known.generations.get(generation);
    StoreChecks.notRetired(projection, generation, known.live);
    if (existing != null) {
      new Layout(existing.partitions.size(), existing.shared, existing.logIdentity)
          .require(new Layout(partitions, shared, logIdentity), projection, generation);
      return;
    }
    // A forgotten generation of this number may have left one.
    boolean _ = updateSelection(projection, generation, stale -> "");
    change(
        projection,
        copy -> {
          copy.generations.put(generation, Generation.fresh(partitions, shared, logIdentity));
          if (copy.live == 0) {
            copy.live = generation;
          }
        });
  }

  @Override
  public final synchronized boolean updateSelection(
      String projection, int generation, UnaryOperator<String> update) {
    String key = StoreChecks.requireName(projection) + "." + generation;
    String stored = loadSelection(key);
    String updated = update.apply(stored);
    if (!updated.equals(stored)) {
      storeSelection(key, updated);
    }
    return true;
  }

  @Override
  public final synchronized Checkpoint claimNext(ProjectionPartition partition) {
    Partition at = at(partition);
    if (at.token == StoreChecks.RETIRED) {
      throw StoreChecks.retired(partition);
    }
    return claim(partition, at.token + 1);
  }

  @Override
  public final synchronized Checkpoint claim(ProjectionPartition partition, long token) {
    awaitSwitch(partition);
    Partition at = at(partition);
    if (at.token > token) {
      throw StoreChecks.fenced(partition, token, at.token);
    }
    if (at.token < token) {
      change(partition.projection(), copy -> at(copy, partition).token = token);
    }
    return checkpoint(partition, at(partition));
  }

  @Override
  public final void commit(CheckpointCommit commit, TransactionalWork<? super NoTransaction> work)
      throws Exception {
    synchronized (this) {
      awaitSwitch(commit.partition());
      check(commit);
    }
    // Run outside the lock so that other partitions can proceed.
    work.run(NoTransaction.INSTANCE);
    synchronized (this) {
      awaitSwitch(commit.partition());
      check(commit);
      change(
          commit.partition().projection(),
          copy -> {
            Partition at = at(copy, commit.partition());
            at.position = commit.toPosition();
            at.apply(commit.changes());
          });
      notifyAll();
    }
  }

  private void check(CheckpointCommit commit) {
    Partition at = at(commit.partition());
    if (at.token != commit.token() || at.position != commit.fromPosition()) {
      throw StoreChecks.fenced(commit, at.token, at.position);
    }
  }

  @Override
  public final synchronized List<Checkpoint> checkpoints(String projection, int generation) {
    Generation known = known(projection).generations.get(generation);
    if (known == null) {
      return List.of();
    }
    List<Checkpoint> checkpoints = new ArrayList<>();
    for (int i = 0; i < known.partitions.size(); i++) {
      checkpoints.add(
          checkpoint(new ProjectionPartition(projection, generation, i), known.partitions.get(i)));
    }
    return List.copyOf(checkpoints);
  }

  @Override
  public final synchronized boolean request(
      String projection, int generation, String source, ParkedAction action) {
    Generation known = known(projection).generations.get(generation);
    if (known == null) {
      return false;
    }
    for (int i = 0; i < known.partitions.size(); i++) {
      ParkedSource parked = known.partitions.get(i).parked.get(source);
      if (parked != null) {
        int number = i;
        change(
            projection,
            copy ->
                at(copy, new ProjectionPartition(projection, generation, number))
                    .parked
                    .put(
                        source,
                        ParkedSources.from(
                            parked,
                            parked.firstPosition(),
                            parked.events(),
                            parked.error(),
                            action)));
        return true;
      }
    }
    return false;
  }

  @Override
  public final synchronized OptionalInt liveGeneration(String projection) {
    int live = known(projection).live;
    return live == 0 ? OptionalInt.empty() : OptionalInt.of(live);
  }

  @Override
  public final void switchOver(
      String projection,
      int from,
      int to,
      Duration deadline,
      TransactionalWork<? super NoTransaction> work)
      throws Exception {
    long end = Clock.SYSTEM.nanoTime() + deadline.toNanos();
    String old = projection + "/" + from;
    synchronized (this) {
      LocalProjection known = known(projection);
      StoreChecks.maySwitch(projection, from, to, known.live, known.generations.containsKey(to));
      if (!switching.add(old)) {
        throw new ProjectionException(projection + " is being switched over already");
      }
    }
    try {
      synchronized (this) {
        // The old generation's commits are blocked, so its position cannot change.
        Generation live = generation(projection, from);
        // Positions from before a restore of the log set no goal.
        long goal =
            live.logIdentity.equals(generation(projection, to).logIdentity) ? live.highest() : 0;
        long left = end - Clock.SYSTEM.nanoTime();
        if (!Clock.SYSTEM.await(this, left, () -> generation(projection, to).lowest() >= goal)) {
          throw new TimeoutException(
              StoreChecks.tooSlow(
                  projection, to, generation(projection, to).lowest(), goal, deadline));
        }
      }
      work.run(NoTransaction.INSTANCE);
      synchronized (this) {
        change(
            projection,
            copy -> {
              copy.live = to;
              for (Partition partition : at(copy, projection, from).partitions) {
                partition.token = StoreChecks.RETIRED;
              }
            });
      }
    } finally {
      synchronized (this) {
        switching.remove(old);
        notifyAll();
      }
    }
  }

  @Override
  public final synchronized void forget(String projection, int generation) {
    LocalProjection known = known(projection);
    if (known.live == generation) {
      throw StoreChecks.live(projection, generation);
    }
    if (known.generations.containsKey(generation)) {
      change(projection, copy -> copy.generations.remove(generation));
    }
  }

  private void awaitSwitch(ProjectionPartition partition) {
    String name = partition.projection() + "/" + partition.generation();
    while (switching.contains(name)) {
      try {
        wait();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new CheckpointStoreException("interrupted while " + name + " is switched over", e);
      }
    }
  }

  private LocalProjection known(String projection) {
    return projections.computeIfAbsent(
        projection, name -> load(name).orElseGet(LocalProjection::new));
  }

  private void change(String projection, Consumer<LocalProjection> change) {
    LocalProjection changed = known(projection).copy();
    change.accept(changed);
    store(projection, changed);
    projections.put(projection, changed);
  }

  private Generation generation(String projection, int generation) {
    return at(known(projection), projection, generation);
  }

  private Partition at(ProjectionPartition partition) {
    return at(known(partition.projection()), partition);
  }

  private static Partition at(LocalProjection in, ProjectionPartition partition) {
    Generation generation = at(in, partition.projection(), partition.generation());
    if (partition.number() >= generation.partitions.size()) {
      throw new UnknownGenerationException(partition.toString());
    }
    return generation.partitions.get(partition.number());
  }

  private static Generation at(LocalProjection in, String projection, int number) {
    Generation generation = in.generations.get(number);
    if (generation == null) {
      throw new UnknownGenerationException(projection + "/" + number);
    }
    return generation;
  }

  private static Checkpoint checkpoint(ProjectionPartition partition, Partition at) {
    return new Checkpoint(partition, at.token, at.position, List.copyOf(at.parked.values()));
  }
}
