package io.varve.client;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * Destroys what events of one log said. Their positions, versions, recorded times and sources stay.
 * Thread-safe; every call waits, may be repeated, and fails with a {@link VarveException}. It needs
 * format level 4, and the rights {@code erase} and {@code read}.
 */
public interface Erasures {
  /**
   * Which events. With the newest event of a key go its older ones. Varve's own records are passed
   * over.
   */
  sealed interface Selection {
    /** All of one source, including those that have expired. */
    record Source(String name) implements Selection {}

    /** The same for each source whose name begins with this, which is not empty. */
    record Prefix(String prefix) implements Selection {}

    /** All that match. */
    record Matching(Filter filter) implements Selection {}

    /** Those at some positions. One above the head, or of Varve's own, is refused. */
    record Positions(List<Long> positions) implements Selection {
      public Positions {
        positions = List.copyOf(positions);
      }
    }
  }

  /** What an erasure does about expired events that its selection matches, or may match. */
  enum Expired {
    /** There are none. */
    NONE,
    /** They are purged, a notice covers them, and no restore brings them back. */
    COVERED,
    /**
     * They are purged, but they have lost their labels, so no notice names them. Older backups and
     * projections may still hold them; a restore names this erasure as one to repeat.
     */
    UNIDENTIFIED,
    /** The cluster has not activated format level 5. Repeat the erasure when it has. */
    NOT_COVERED
  }

  /**
   * What was erased, or would be.
   *
   * @param unprovable how many of the events are from before format level 4: the chain hash proves
   *     nothing across them afterwards
   * @param sources in how many sources they are; an estimate above 100,000
   * @param examples the first ten of these, by name
   */
  record Report(
      long events, long unprovable, long sources, List<String> examples, Expired expired) {
    /** A report without expired events. */
    public Report(long events, long unprovable, long sources, List<String> examples) {
      this(events, unprovable, sources, examples, Expired.NONE);
    }

    public Report {
      examples = List.copyOf(examples);
    }
  }

  /**
   * A member whose files may still have erased bytes.
   *
   * @param state what it does or waits for, for people
   */
  record Pending(String id, boolean reachable, String state) {}

  /**
   * Where the bytes of all erasures and drops of the cluster may still be. Devices and older
   * backups are beyond its sight.
   *
   * @param newest when the newest was; empty = there was none
   * @param removedMembers former members, whose disks the cluster does not reach
   * @param backedUp whether a backup has recorded the newest, so that a restore repeats it
   * @param mayMatchExpired whether any erasure had {@link Expired#UNIDENTIFIED} events
   */
  record Status(
      Optional<Instant> newest,
      List<Pending> pending,
      List<String> removedMembers,
      boolean backedUp,
      boolean mayMatchExpired) {
    /** The status of erasures that matched no unidentified events. */
    public Status(
        Optional<Instant> newest,
        List<Pending> pending,
        List<String> removedMembers,
        boolean backedUp) {
      this(newest, pending, removedMembers, backedUp, false);
    }

    public Status {
      pending = List.copyOf(pending);
      removedMembers = List.copyOf(removedMembers);
    }

    /** Whether no member has any of them in any file. */
    public boolean gone() {
      return pending.isEmpty();
    }
  }

  /** What {@link #erase} would do now. Changes nothing. */
  Report preview(Selection selection);

  /**
   * Erases, until nothing is left. Each step of up to 4,096 events is atomic; after a failure, call
   * it again.
   *
   * @param reason 1 to 1,000 bytes. It stays in the notices, so it must not be personal
   * @throws FailedPreconditionException if matching events go on being appended
   */
  default Report erase(Selection selection, String reason) {
    return erase(selection, reason, "");
  }

  /** The same for somebody else, whom the notices name behind the token. */
  Report erase(Selection selection, String reason, String by);

  /** Whether the bytes have left the members' files, which they do within a day. */
  Status status();

  /** The same, after asking the members to rewrite their files now. Does not wait for that. */
  Status purge();
}
