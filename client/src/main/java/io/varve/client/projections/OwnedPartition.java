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
 * A partition that this runner owns: the token under which it does, how far the partition has come,
 * and which of its sources are parked. What is stored of that is stored here, and nowhere else. For
 * the partition's own thread only.
 *
 * @param <T> the transaction of the store
 */
final class OwnedPartition<T> {

  private static final Logger LOG = LoggerFactory.getLogger(OwnedPartition.class);

  /** After how many positions, or how long, a checkpoint is stored that nothing was applied for. */
  private static final long PASSIVE_POSITIONS = 10_000;

  private static final long PASSIVE_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ProjectionPartition partition;
  private final CheckpointStore<T> store;
  private final Progress progress;
  private final Map<String, ParkedSource> parked = new LinkedHashMap<>();
  private long token;
  private long stored;
  private long position;
  private long storedNanos;
  private long commits;
  private boolean blocked;

  /**
   * Nothing is claimed yet.
   *
   * @param token the fencing token from the lease; 0 = take the store's next
   */
  OwnedPartition(
      ProjectionPartition partition, long token, CheckpointStore<T> store, Progress progress) {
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

  // ---- owning ----

  /**
   * Claims the partition, again under the same token if it was claimed before, and takes what the
   * store has of it for the truth.
   *
   * @throws FencedException if somebody else has it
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

  /** The parked sources as the store has them, with what was asked for them meanwhile. */
  List<ParkedSource> parkedInStore() {
    return store.claim(partition, token).parked();
  }

  /** This runner no longer has the partition. */
  void end() {
    progress.end(number(), this);
  }

  // ---- storing ----

  /**
   * Stores a new position and changes of parked sources, in one transaction with the work.
   *
   * @throws Exception what the work threw; nothing is stored then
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

  /** Stores a change of a parked source. */
  void commit(Change change) throws Exception {
    commit(position, List.of(change), transaction -> {});
  }

  /** Tells where the partition stands, and stores that now and then. */
  void reached(long to) {
    position = to;
    report();
    if (position - stored >= PASSIVE_POSITIONS || isStoredLongAgo()) {
      storePosition();
    }
  }

  /** Remembers a stretch without events of this partition, so that it is not walked again. */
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

  // ---- telling ----

  /** Says whether the partition stands still because no more may be parked. */
  void blocked(boolean now) {
    if (blocked != now) {
      blocked = now;
      if (now) {
        LOG.error(
            "{} is blocked: {} sources are parked, and no more may be; resume or skip some",
            partition,
            parked.size());
      }
      report();
    }
  }

  /** Tells those who wait for a position, and the metrics. */
  void report() {
    progress.at(number(), this, local());
  }

  private Progress.Local local() {
    return new Progress.Local(position, List.copyOf(parked.values()), blocked);
  }

  @Override
  public String toString() {
    return partition.toString();
  }
}
