package io.varve.cli.doctor;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * The room on the disk of a node, all in bytes.
 *
 * @param free what is left
 * @param reserved how much of that is not for appends
 * @param size the size of the file system
 * @param data what the node's data takes
 */
record DiskSpace(long free, long reserved, long size, long data) {

  /** Less is worth a warning, whatever the pace: as docs/metrics.md has it. */
  private static final double LITTLE = 0.15;

  private static final long SOON_DAYS = 30;

  /** The pace of less than this is that of a first import. */
  private static final Duration LEAST_AGE = Duration.ofDays(1);

  private static final String TODO =
      "enlarge the volume, or delete what is not Varve's; docs/runbook.md#a-disk-is-full";

  /**
   * Whether it suffices.
   *
   * @param halfway when half of the data had come; empty = not known
   */
  Finding finding(String node, Optional<Instant> halfway, Instant now) {
    String seen =
        Figures.bytes(free)
            + " of "
            + Figures.bytes(size)
            + " are free, "
            + Figures.bytes(reserved)
            + " of them not for appends; the data takes "
            + Figures.bytes(data);
    if (free < reserved) {
      return Finding.problem("disk-space", node, seen + ": it takes no more appends", TODO);
    }
    Optional<Long> days = halfway.flatMap(half -> daysLeft(Duration.between(half, now)));
    if (days.isPresent()) {
      seen += "; at the present pace there is room for " + days.get() + " days";
    }
    return days.filter(left -> left < SOON_DAYS).isPresent() || free < size * LITTLE
        ? Finding.warning("disk-space", node, seen, TODO)
        : Finding.ok("disk-space", node, seen);
  }

  /** Half of the data came in this time. */
  private Optional<Long> daysLeft(Duration age) {
    return age.compareTo(LEAST_AGE) < 0 || data == 0
        ? Optional.empty()
        : Optional.of((long) ((free - reserved) / (data / 2.0) * age.toHours() / 24));
  }
}
