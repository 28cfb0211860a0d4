package io.varve.backup;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * A lease, stored as a file in the target, that stops deletions from removing chunks that a running
 * backup needs. Each process writes its own lease before listing the others, so at least one of two
 * concurrent processes sees the other. On conflict a deletion aborts and a backup waits.
 *
 * <p>A lease is renewed while its process lives, and expires ten minutes after the last renewal.
 */
public final class TargetLease implements AutoCloseable {

  static final String MARKS = "marks";

  private static final String WRITES = MARKS + "/writes-";
  private static final String DELETES = MARKS + "/deletes-";

  private static final Duration LIFE = Duration.ofMinutes(10);
  private static final long RENEWAL_SECONDS = 60;
  private static final long POLL_MILLIS = 500;

  private final BackupTarget target;
  private final String name;
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(task -> {
        Thread thread = new Thread(task, "varve-backup-mark");
        thread.setDaemon(true);
        return thread;
      });
  private final InstantSource clock;
  private volatile Instant renewed;

  TargetLease(BackupTarget target, String kind, InstantSource clock) throws IOException {
    this.clock = clock;
    this.target = target;
    this.name = kind + UUID.randomUUID();
    this.renewed = clock.instant();
    target.write(name, new byte[0]);
    var _ =
        timer.scheduleWithFixedDelay(
            this::renew, RENEWAL_SECONDS, RENEWAL_SECONDS, TimeUnit.SECONDS);
  }

  /** Acquires a write lease, waiting for running deletions to end. */
  static TargetLease writing(BackupTarget target) throws IOException, InterruptedException {
    return writing(target, () -> {});
  }

  private static TargetLease writing(BackupTarget target, Runnable onWait)
      throws IOException, InterruptedException {
    TargetLease mark = new TargetLease(target, WRITES, InstantSource.system());
    try {
      for (boolean first = true; !mark.others(DELETES).isEmpty(); first = false) {
        if (first) {
          onWait.run();
        }
        Thread.sleep(POLL_MILLIS);
      }
      return mark;
    } catch (IOException | InterruptedException | RuntimeException e) {
      mark.close();
      throw e;
    }
  }

  /**
   * Waits until running deletions have ended, or their leases have expired.
   *
   * @param onWait called once if there are any
   */
  public static void awaitDeletions(BackupTarget target, Runnable onWait)
      throws IOException, InterruptedException {
    if (target.list(MARKS).stream().anyMatch(mark -> mark.name().startsWith(DELETES))) {
      try {
        writing(target, onWait).close();
      } catch (TargetFullException e) {
        // The backup's own lease waits again, or reports this.
      }
    }
  }

  /** Writes a deletion lease. It protects the deletion unless it {@link #seesBackup()}. */
  static TargetLease deleting(BackupTarget target, InstantSource clock) throws IOException {
    return new TargetLease(target, DELETES, clock);
  }

  /** Whether a backup holds a lease that is unexpired by the target's clock. */
  boolean seesBackup() throws IOException {
    return !others(WRITES).isEmpty();
  }

  /**
   * Like {@link #seesBackup()}, for a process that has no lease to read the target's clock from.
   */
  static boolean seesBackup(BackupTarget target, Instant now) throws IOException {
    return target.list(MARKS).stream().anyMatch(mark -> isHeld(mark, WRITES, now));
  }

  private static boolean isHeld(BackupTarget.Item mark, String kind, Instant now) {
    return mark.name().startsWith(kind) && mark.modified().isAfter(now.minus(LIFE));
  }

  /** Returns the other leases of this kind that are unexpired by the target's clock. */
  private List<BackupTarget.Item> others(String kind) throws IOException {
    List<BackupTarget.Item> marks = target.list(MARKS);
    Instant now =
        marks.stream()
            .filter(mark -> mark.name().equals(name))
            .findFirst()
            .orElseThrow(
                () -> new IOException(target + " does not list a file that was just written to it"))
            .modified();
    return marks.stream()
        .filter(mark -> isHeld(mark, kind, now) && !mark.name().equals(name))
        .toList();
  }

  void renew() {
    try {
      Instant now = clock.instant();
      target.write(name, new byte[0]);
      // A renewal after a lapse must not hide it.
      requireKept();
      renewed = now;
    } catch (IOException e) {
      // The next renewal retries, and requireKept() detects a stale lease.
    }
  }

  /** Whether the lease may have lapsed at any time since it was taken. */
  boolean mayHaveLapsed() {
    return Duration.between(renewed, clock.instant()).compareTo(LIFE.dividedBy(2)) > 0;
  }

  void requireKept() throws IOException {
    if (mayHaveLapsed()) {
      throw new IOException("this process could not renew its lease in time; run it again");
    }
  }

  @Override
  public void close() {
    timer.shutdownNow();
    try {
      // A renewal in flight would recreate the file.
      timer.awaitTermination(RENEWAL_SECONDS, TimeUnit.SECONDS);
      target.delete(List.of(name));
    } catch (IOException e) {
      // The lease will expire.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
