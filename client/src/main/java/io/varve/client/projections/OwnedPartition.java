package io.varve.client.projections;

import io.varve.client.projections.CheckpointCommit.Change;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The fencing token, position and parked sources of a partition that this runner owns. All of the
 * partition's commits go through this class. Confined to the partition's thread.
 *
 * @param <T> the store's transaction type
 */
final class OwnedPartition<T> {

  private static final Logger LOG = LoggerFactory.getLogger(OwnedPartition.class);

  /** If no event is applied, the checkpoint is still stored after this distance or time. */
  private static final long PASSIVE_POSITIONS = 10_000;

  private static final long PASSIVE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ProjectionPartition partition;
  private final CheckpointStore<T> store;
  private final LocalProgress progress;
  private final Map<String, ParkedSource> parked = new LinkedHashMap<>();
  private long token;
  private long stored;
  private long position;
  private long storedNanos;
  private long commits;
  private boolean blocked;

  /**
   * Creates an unclaimed partition.
   *
   * @param token the lease's fencing token, or 0 to use the store's next one
   */
  OwnedPartition(
      ProjectionPartition partition, long token, CheckpointStore<T> store, LocalProgress progress) {
    this.partition = partition;
    this.token = token;
    this.store = store;
    this.progress = progress;
  }

  int number() {
    return partition.number();
  }

  /** Everything up to here is applied or parked. */
  long position() {
    return position;
  }

  // ---- ownership ----

  /**
   * Claims the partition, reusing the token of any earlier claim, and reloads its state from the
   * store.
   *
   * @throws FencedException if another runner owns the partition
   */
  void claim() {
    Checkpoint checkpoint = token == 0 ? store.claimNext(partition) : store.claim(partition, token);
    token = checkpoint.token();
    stored = checkpoint.position();
    position = stored;
    storedNanos = System.nanoTime();
    blocked = false;
    parked.clear();
    checkpoint.parked().forEach(this::park);
    progress.begin(number(), this, local());
  }

  /** Rereads the parked sources, including newly requested actions. */
  List<ParkedSource> parkedInStore() {
    return store.claim(partition, token).parked();
  }

  /** Stops reporting this partition as local. */
  void end() {
    progress.end(number(), this);
  }

  // ---- commits ----

  /**
   * Stores a position and parked-source changes in one transaction with the work.
   *
   * @throws Exception any exception from the work; nothing is stored
   */
  void commit(long to, List<Change> changes, TransactionalWork<? super T> work) throws Exception {
    store.commit(new CheckpointCommit(partition, token, stored, to, changes), work);
    commits++;
    stored = to;
    storedNanos = System.nanoTime();
  }

  /** How many commits have succeeded. */
  long commits() {
    return commits;
  }

  void commit(Change change) throws Exception {
    commit(position, List.of(change), transaction -> {});
  }

  /** Advances and reports the position, and stores it periodically. */
  void reached(long to) {
    position = to;
    report();
    if (position - stored >= PASSIVE_POSITIONS || isStoredLongAgo()) {
      storePosition();
    }
  }

  /** Checkpoints past a range without events for this partition, to avoid rescanning it. */
  void storePosition() {
    if (position <= stored) {
      return;
    }
    try {
      commit(position, List.of(), transaction -> {});
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new CheckpointStoreException("a commit without work failed: " + e, e);
    }
  }

  /** Whether nothing was stored for a second. */
  boolean isStoredLongAgo() {
    return System.nanoTime() - storedNanos > PASSIVE_NANOS;
  }

  // ---- parked sources, as stored ----

  Optional<ParkedSource> parked(String source) {
    return Optional.ofNullable(parked.get(source));
  }

  int parkedSources() {
    return parked.size();
  }

  void park(ParkedSource source) {
    parked.put(source.source(), source);
  }

  void parkAll(Collection<ParkedSource> sources) {
    sources.forEach(this::park);
  }

  void release(String source) {
    parked.remove(source);
  }

  // ---- reporting ----

  /** Records whether the partition is blocked by a parking limit. */
  void blocked(boolean now) {
    if (blocked != now) {
      blocked = now;
      if (now) {
        LOG.error(
            "{} is blocked by a parking limit: {} sources are parked; resume or skip some",
            partition,
            parked.size());
      }
      report();
    }
  }

  /** Publishes the partition's state to waiters and metrics. */
  void report() {
    progress.at(number(), this, local());
  }

  private LocalProgress.Local local() {
    return new LocalProgress.Local(position, List.copyOf(parked.values()), blocked);
  }

  @Override
  public String toString() {
    return partition.toString();
  }
}
