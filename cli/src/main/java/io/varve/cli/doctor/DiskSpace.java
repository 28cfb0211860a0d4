package io.varve.cli.doctor;

import io.varve.cli.text.UnitText;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * A node's disk usage, in bytes.
 *
 * @param free available space
 * @param reserved the part of the free space that appends may not use
 * @param size the size of the file system
 * @param data the size of the node's data
 */
record DiskSpace(long free, long reserved, long size, long data) {

  /** Warn below this free fraction regardless of growth, as docs/metrics.md advises. */
  private static final double LITTLE = 0.15;

  private static final long SOON_DAYS = 30;

  /** Growth over a shorter period probably reflects an initial import. */
  private static final Duration MIN_AGE = Duration.ofDays(1);

  private static final String TODO =
      "enlarge the volume, or delete files that are not Varve's; docs/runbook.md#a-disk-is-full";

  /**
   * Checks whether the free space suffices.
   *
   * @param halfway when the log was half its current length; empty = unknown
   */
  Finding finding(String node, Optional<Instant> halfway, Instant now) {
    String seen =
        UnitText.bytes(free)
            + " of "
            + UnitText.bytes(size)
            + " are free, "
            + UnitText.bytes(reserved)
            + " of them reserved; the data takes "
            + UnitText.bytes(data);
    if (free < reserved) {
      return Finding.problem("disk-space", node, seen + ": appends are refused", TODO);
    }
    Optional<Long> days = halfway.flatMap(half -> daysLeft(Duration.between(half, now)));
    if (days.isPresent()) {
      seen += "; at the current rate the disk is full in " + days.get() + " days";
    }
    return days.filter(left -> left < SOON_DAYS).isPresent() || free < size * LITTLE
        ? Finding.warning("disk-space", node, seen, TODO)
        : Finding.ok("disk-space", node, seen);
  }

  /** Extrapolates from {@code age}, the time in which the newer half of the data was written. */
  private Optional<Long> daysLeft(Duration age) {
    return age.compareTo(MIN_AGE) < 0 || data == 0
        ? Optional.empty()
        : Optional.of((long) ((free - reserved) / (data / 2.0) * age.toHours() / 24));
  }
}
