package io.varve.client;

import java.util.List;
import java.util.OptionalLong;

/**
 * Manages the consumer groups of a log or of a log name prefix. Use {@code GroupConsumer} to
 * consume one.
 *
 * <p>Thread-safe. Calls block, are safe to retry, and fail with a {@link VarveException} such as
 * {@link GroupNotFoundException}. They require format level 4. Changing groups requires the right
 * {@code groups}, consuming requires {@code consume}, and inspecting either one.
 */
public interface Groups {
  /** Returns the groups that span all current and future logs with this name prefix. */
  Groups ofPrefix(String logPrefix);

  /**
   * Returns a view of these prefix groups whose calls apply to one of their logs.
   *
   * @throws IllegalStateException if these are not the groups of a prefix
   */
  Groups inLog(String log);

  /**
   * Creates a group.
   *
   * @param name 1 to 128 characters of A-Za-z0-9._-
   * @param start where to start in existing logs; future logs start at their first event
   * @return false if the group already exists with these settings, and this filter or a wider one.
   *     A zero {@code retryParked} matches any, so that an operator can turn it on for a program
   *     that does not set it
   * @throws FailedPreconditionException if it exists with different settings, or if {@code
   *     retryParked} is set below format level 5
   */
  boolean create(String name, GroupSettings settings, GroupStart start);

  /** Creates a group that starts at the first event. */
  default boolean create(String name, GroupSettings settings) {
    return create(name, settings, GroupStart.first());
  }

  /** Like {@link #create}, but replaces all settings of an existing group. It keeps its filter. */
  boolean createOrUpdate(String name, GroupSettings settings, GroupStart start);

  /**
   * Atomically changes some of a group's settings and keeps the others. Its consumers rejoin.
   *
   * @throws FailedPreconditionException if {@code retryParked} is turned on below format level 5,
   *     or a filter is given below level 7
   */
  GroupUpdate.Result update(String name, GroupUpdate changes);

  /**
   * Lists the groups that deliver this log's events, including prefix groups; for a prefix, the
   * groups of that prefix.
   */
  List<Group> list();

  /** Lists the groups of all logs that the caller may access. */
  List<Group> listAll();

  /** Returns a group's status. */
  default GroupStatus describe(String name) {
    return describe(name, 0);
  }

  /** Returns a group's status, listing parked sources from the given offset. */
  GroupStatus describe(String name, int parkedOffset);

  /**
   * Moves a group to a new start and unparks all sources. Marks stay, so no reaction commits for an
   * event at or below its source's mark, even if it never had one. Use a separate group for a
   * backfill.
   */
  void rewind(String name, GroupStart start);

  /**
   * Redelivers a parked source from the failed event; returns the number of logs in which it was
   * parked.
   */
  long resume(String name, String source);

  /** Resumes all parked sources and returns their number. */
  long resumeAll(String name);

  /**
   * Skips a parked source's events up to a version, and delivers the later ones.
   *
   * @return false if the source is not parked at or below that version
   */
  default boolean skip(String name, String source, long upToVersion) {
    return skipUpTo(name, source, upToVersion).isPresent();
  }

  /**
   * Like {@link #skip}, but returns the last version skipped. It is lower than requested if the
   * source ends earlier or an erasure notice follows, and, below format level 5, if the group has
   * not read that far.
   *
   * @return empty if the source is not parked at or below that version, as when the call was
   *     retried after a lost response
   */
  OptionalLong skipUpTo(String name, String source, long upToVersion);

  /** Removes a group; returns false if there was none. */
  boolean delete(String name);
}
