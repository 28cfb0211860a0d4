package io.varve.client.commands;

import io.varve.client.Filter;
import io.varve.client.Share;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.serialization.DecodedEvent;
import java.util.List;
import java.util.function.BiFunction;

/**
 * Reads the log on behalf of a command. Each read becomes a condition of the append, which is
 * rejected if the result has changed by then. The declared scope is checked as well; reads never
 * narrow it. A filter's types also match under their {@linkplain EventType#formerly former names}.
 *
 * <p>A command ends as it would on linearizable reads. After the committed events, reads return the
 * pending events of commands that joined the same append. Those have position 0, the current time
 * as their recorded time and, when read by a filter, version 0.
 *
 * <p>Use it only on the thread that runs {@code handle()}, until that returns; otherwise its
 * methods throw {@link IllegalStateException}. Failed reads throw {@link
 * io.varve.client.VarveException}. An undecodable event throws {@link
 * io.varve.client.serialization.EventSerializationException}, or its subclass {@link
 * io.varve.client.serialization.NewerEventException} if a newer program wrote it. A command and its
 * nested commands may create at most 64 distinct conditions; a filter counts once for every 16
 * items.
 */
public interface Decision {

  /** The maximum number of events that {@link #events} returns. */
  int MAX_EVENTS = 10_000;

  /**
   * A source's state. Checked: the source still has exactly this version.
   *
   * <p>States are cached, so the cost does not grow with the history. A command that loads one is
   * retried after a conflict, unless its retry policy says otherwise. Its first run may then get a
   * stale state; unless that run's append commits, its result is discarded, and {@code handle()}
   * runs again on the current state.
   *
   * @throws io.varve.client.EventsGoneException at an erased or expired event, unless the aggregate
   *     folds those
   * @throws io.varve.client.serialization.NewerEventException at an event type that is neither the
   *     aggregate's, nor registered or ignored
   * @throws UnsupportedOperationException in the default implementation
   */
  default <S> S load(Aggregate<S> aggregate, EventSourceId source) {
    throw new UnsupportedOperationException(getClass().getName() + " does not support aggregates");
  }

  /**
   * The state of all events that match, otherwise like {@link #load(Aggregate, EventSourceId)}. It
   * is never stale. Checked: no other event that matches exists.
   *
   * @throws IllegalArgumentException if the filter selects by a declared tag that one of the
   *     aggregate's classes or their generations lacks, or cannot be a condition
   */
  default <S> S load(Aggregate<S> aggregate, Filter filter) {
    throw new UnsupportedOperationException(getClass().getName() + " does not support aggregates");
  }

  /**
   * How many events a source has had; 0 = it does not exist. Checked: the source still has exactly
   * this version.
   */
  long version(EventSourceId source);

  /** Whether a source exists. Checked: it still does, or still does not; it may get more events. */
  boolean exists(EventSourceId source);

  /**
   * A source's events, oldest first. Checked: the source still has exactly this version.
   *
   * @throws IllegalStateException if there are more than 10,000
   * @deprecated Use {@link #load(Aggregate, EventSourceId)}, which caches the state. A fold of
   *     {@link Aggregate#withEvents} sees keys and times.
   */
  @Deprecated(since = "0.9")
  List<DecodedEvent> events(EventSourceId source);

  /**
   * All events that match, oldest first. Checked: no other event that matches exists.
   *
   * @throws IllegalStateException if there are more than 10,000
   * @deprecated Use {@link #load(Aggregate, Filter)}, which caches the state. A fold of {@link
   *     Aggregate#withEvents} sees keys and times.
   */
  @Deprecated(since = "0.9")
  List<DecodedEvent> events(Filter filter);

  /**
   * A source's events folded into a value, oldest first, without holding them in memory. Checked as
   * {@link #events(EventSourceId)}.
   *
   * @deprecated Use {@link #load(Aggregate, EventSourceId)}, which caches the state. A fold of
   *     {@link Aggregate#withEvents} sees keys and times.
   */
  @Deprecated(since = "0.9")
  <S> S fold(
      EventSourceId source,
      S initial,
      BiFunction<? super S, ? super DecodedEvent, ? extends S> step);

  /**
   * All events that match folded into a value, oldest first, without holding them in memory.
   * Checked as {@link #events(Filter)}.
   *
   * @deprecated Use {@link #load(Aggregate, Filter)}, which caches the state. A fold of {@link
   *     Aggregate#withEvents} sees keys and times.
   */
  @Deprecated(since = "0.9")
  <S> S fold(
      Filter filter, S initial, BiFunction<? super S, ? super DecodedEvent, ? extends S> step);

  /**
   * What a caller's committed shares allow, whatever its other grants. Checked: none of its shares
   * has changed.
   *
   * @param caller its user, its client, or both, as from {@code Intent.caller()}
   * @param source a source, or a prefix that stands for all sources under it
   * @throws UnsupportedOperationException in the default implementation
   */
  default Share.Access sharedAccess(List<Share.Holder> caller, String source) {
    throw new UnsupportedOperationException(getClass().getName() + " does not support shares");
  }

  /**
   * Returns a view whose reads pass {@linkplain io.varve.client.Event#isErased erased events} and
   * {@linkplain io.varve.client.Event#isMissing gap markers} through undecoded. By default a read
   * throws {@link io.varve.client.EventsGoneException} when it reaches one.
   *
   * @deprecated Use {@code load}, with the aggregate's {@code onErased} or {@code onMissing}.
   */
  @Deprecated(since = "0.9")
  default Decision includingGone() {
    return this;
  }
}
