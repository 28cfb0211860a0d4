package io.varve.client;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The consumer groups of one log, or of a prefix of logs. {@code GroupConsumer} consumes one.
 *
 * <p>Thread-safe. Calls wait unless they return a future, may be repeated, and fail with a {@link
 * VarveException}, such as {@link GroupNotFoundException}. They need format level 4. Changing
 * groups takes the right {@code groups}, consuming {@code consume}, and looking either.
 */
public interface Groups {
  /** The groups that deliver all logs whose names begin with a prefix, later ones too. */
  Groups ofPrefix(String logPrefix);

  /**
   * The same groups of a prefix, with calls that are about one of their logs.
   *
   * @throws IllegalStateException if these are not the groups of a prefix
   */
  Groups inLog(String log);

  /**
   * Makes a group.
   *
   * @param name 1 to 128 characters of A-Za-z0-9._-
   * @param start in the logs that exist; in later ones it begins at the first event
   * @return false if it existed with these settings
   * @throws FailedPreconditionException if it exists with others
   */
  boolean create(String name, GroupSettings settings, GroupStart start);

  /** Makes a group that begins at the first event. */
  default boolean create(String name, GroupSettings settings) {
    return create(name, settings, GroupStart.first());
  }

  /**
   * As {@link #create}, but a group that exists takes these settings. Its filter must be the same.
   */
  boolean createOrUpdate(String name, GroupSettings settings, GroupStart start);

  /**
   * The groups that deliver this log's events, those of prefixes too; or the groups of this prefix.
   */
  List<Group> list();

  /** The groups of all logs that the caller may use. */
  List<Group> listAll();

  /** How a group stands. */
  default GroupStatus describe(String name) {
    return describe(name, 0);
  }

  /** The same, with so many parked sources left out of the list. */
  GroupStatus describe(String name, int parkedOffset);

  /** Lets a group go on from another place. Nothing stays parked; reactions do not land again. */
  void rewind(String name, GroupStart start);

  /**
   * Delivers a parked source again, from the event that failed; returns in how many logs it was
   * parked.
   */
  long resume(String name, String source);

  /** The same for all parked sources; returns how many. */
  long resumeAll(String name);

  /**
   * Gives up a parked source's events up to a version, and delivers its later ones.
   *
   * @return false if it is not parked at or below that version
   */
  boolean skip(String name, String source, long upToVersion);

  /** Removes a group; returns false if there was none. */
  boolean delete(String name);

  /**
   * Opens a stream of deliveries, without credit. Does not wait: errors come by the stream.
   *
   * @param consumer what operators see of this consumer, at most 128 bytes
   * @param batchEvents how many events one delivery may have, 1 to 1,000
   */
  DeliveryStream join(String name, String consumer, int batchEvents);

  /**
   * Some deliveries, which stay open until they are answered or too old. Cancelling the future
   * hands back those that come later.
   *
   * @param limit at most so many, 1 to 4,096
   * @param wait how long to wait for the first; none come if it passes
   */
  CompletableFuture<List<Delivery>> fetchAsync(
      String name, String consumer, int limit, int batchEvents, Duration wait);

  /** Answers up to 4,096 deliveries. One whose first answer was lost is told as late. */
  CompletableFuture<Answer.Receipt> answerAsync(String name, List<Answer> answers);
}
