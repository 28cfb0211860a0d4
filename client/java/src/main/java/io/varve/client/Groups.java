package io.varve.client;

import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Manages the consumer groups of a log or of a log name prefix. Use {@code GroupConsumer} to
 * consume one.
 *
 * <p>Thread-safe. Calls block unless they return a future, are safe to retry, and fail with a
 * {@link VarveException} such as {@link GroupNotFoundException}. They require format level 4.
 * Changing groups requires the right {@code groups}, consuming requires {@code consume}, and
 * inspecting either one.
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
  default GroupUpdate.Result update(String name, GroupUpdate changes) {
    throw new UnsupportedOperationException(getClass().getName() + " does not support update");
  }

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
  boolean skip(String name, String source, long upToVersion);

  /**
   * Like {@link #skip}, but returns the last version skipped. It is lower than requested if the
   * source ends earlier or an erasure notice follows, and, below format level 5, if the group has
   * not read that far.
   *
   * @return empty if the source is not parked at or below that version, as when the call was
   *     retried after a lost response
   */
  default OptionalLong skipUpTo(String name, String source, long upToVersion) {
    return skip(name, source, upToVersion) ? OptionalLong.of(0) : OptionalLong.empty();
  }

  /** Removes a group; returns false if there was none. */
  boolean delete(String name);

  /**
   * Opens a delivery stream with no credit. Does not block; the stream reports errors.
   *
   * @param consumer the consumer's name as shown to operators, at most 128 bytes
   * @param batchEvents the maximum number of events per delivery, 1 to 1,000
   */
  DeliveryStream join(String name, String consumer, int batchEvents);

  /**
   * Like {@link #join}, but the stream's deliveries are held for 5 s after it breaks or the leader
   * changes, so that the next stream can claim them.
   *
   * @param claims up to 8,192 deliveries of earlier streams whose answers are not confirmed. Those
   *     that are no longer open are {@linkplain DeliveryStream.News#cancelled cancelled} in the
   *     first message; answer the others on this stream
   */
  default DeliveryStream joinResumable(
      String name, String consumer, int batchEvents, List<Delivery> claims) {
    return join(name, consumer, batchEvents);
  }

  /**
   * Fetches deliveries, which stay open until they are answered or time out. Deliveries that arrive
   * after the future is cancelled are handed back.
   *
   * @param limit the maximum number of deliveries, 1 to 4,096
   * @param wait how long to wait for the first delivery before returning an empty list
   */
  CompletableFuture<List<Delivery>> fetchAsync(
      String name, String consumer, int limit, int batchEvents, Duration wait);

  /**
   * Answers up to 4,096 deliveries. An answer that is resent after a lost response is reported as
   * late.
   */
  CompletableFuture<Answer.Receipt> answerAsync(String name, List<Answer> answers);
}
