package io.varve.client.internal.read;

import io.varve.client.Event;
import io.varve.client.FieldErasureNotice;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.VarveClient;
import io.varve.client.internal.text.Warnings;
import io.varve.sources.SystemType;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the events that a field erasure has changed to a consumer's {@code onFieldsErased}, and
 * warns of the copies that may remain.
 *
 * @param consumer names the consumer in warnings
 * @param filter the consumer's selection; empty = all events
 * @param requireKnown throws for an event that only a newer release could have handled
 * @param handles whether an event's type reaches the consumer's ordinary handlers
 * @param callbackTakes whether an event's type reaches the callback; empty if there is none
 */
public record FieldErasureDispatch(
    String consumer,
    Optional<Filter> filter,
    Consumer<Event> requireKnown,
    Predicate<Event> handles,
    Optional<Predicate<Event>> callbackTakes) {
  private static final Logger LOG = LoggerFactory.getLogger(FieldErasureNotice.class);

  /** A consumer's callback. */
  @FunctionalInterface
  public interface Callback {
    void accept(Event changed) throws Exception;
  }

  /**
   * Handles a notice.
   *
   * @throws ChangedEvents.UnreadableException if there is a callback, and the log fails
   */
  public void run(VarveClient log, FieldErasureNotice notice, Callback callback) throws Exception {
    Filter selection = filter.orElseGet(Filter::anyEvent);
    Filter candidates = widened(selection);
    List<Long> versions = notice.versions();
    boolean lacksCallback = false;
    int found = 0;
    for (int from = 0; from < versions.size(); from += ChangedEvents.CHUNK) {
      List<Event> events;
      try {
        int to = Math.min(versions.size(), from + ChangedEvents.CHUNK);
        events = ChangedEvents.read(log, notice, versions.subList(from, to));
      } catch (ChangedEvents.UnreadableException e) {
        if (callbackTakes.isPresent()) {
          throw e;
        }
        // The read only decides on a warning, and a group's token may lack the right.
        warnOfMissingCallback(notice);
        return;
      }
      found += events.size();
      for (Event event : events) {
        if (event.isErased() || !candidates.matches(event)) {
          continue;
        }
        if (selection.matches(event)) {
          requireKnown.accept(event);
        }
        if (callbackTakes.filter(takes -> takes.test(event)).isPresent()) {
          callback.accept(event);
        } else {
          lacksCallback |= handles.test(event);
        }
      }
    }
    if (lacksCallback) {
      warnOfMissingCallback(notice);
    }
    if (found < versions.size()) {
      Warnings.warn(
          LOG,
          "{} may retain erased fields (notice at position {}): {} of the changed events have expired, so remove the fields from its copies yourself",
          consumer,
          notice.event().position(),
          versions.size() - found);
    }
  }

  private void warnOfMissingCallback(FieldErasureNotice notice) {
    Warnings.warn(
        LOG,
        "{} may retain erased fields (notice at position {}): add onFieldsErased, or in Spring an @OnFieldsErased method, for the changed events, and rebuild its copies",
        consumer,
        notice.event().position());
  }

  /** The erasure may have dropped a tag. Selecting the notices asks for every erasure. */
  private static Filter widened(Filter filter) {
    List<FilterItem> items =
        filter.anyOf().stream()
            .map(item ->
                new FilterItem(
                    item.source(),
                    item.sourceType(),
                    item.streamType(),
                    item.streamId(),
                    item.types().contains(SystemType.NOTICE.type()) ? List.of() : item.types(),
                    List.of(),
                    List.of()))
            .toList();
    return new Filter(items, filter.exceptTypes(), filter.sourcePrefixes());
  }
}
