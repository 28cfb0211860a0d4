package io.varve.client;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Selects events: any of its items may match. A filter without items is refused by the log, never
 * "everything"; {@link #anyEvent()} says that.
 *
 * <p>Reads and subscriptions can also leave out event types, match any event, and keep to the
 * sources of a prefix:
 *
 * <pre>{@code
 * Filter.tags("order:42").except("Viewed")
 * Filter.anyEvent().except("Heartbeat")
 * Filter.types("OrderPlaced").under("order/")
 * }</pre>
 *
 * <p>Nothing else can: such a filter is refused in a {@link ConcurrencyScope}. The nodes must be of
 * a release that knows it; older ones are told apart, and the call fails with {@link
 * UnimplementedException}.
 *
 * @param anyOf the alternatives: 1 to 1,024 for reads and conditions, of which an append may have
 *     1,024 in all; 1 to 16 for subscriptions. None, with {@code exceptTypes}: any event
 * @param exceptTypes if present, even without an entry, the filter is for reads and subscriptions
 *     only, and no event of these types matches; at most 64
 * @param sourcePrefixes unless there is none, only events match whose source begins with one of
 *     these; at most 16. {@code exceptTypes} is then present
 */
public record Filter(
    List<FilterItem> anyOf, Optional<List<String>> exceptTypes, List<String> sourcePrefixes) {

  public Filter {
    anyOf = List.copyOf(anyOf);
    sourcePrefixes = List.copyOf(sourcePrefixes);
    exceptTypes = exceptTypes.map(List::copyOf);
    if (exceptTypes.isEmpty() && !sourcePrefixes.isEmpty()) {
      requireAlternatives(anyOf);
      exceptTypes = Optional.of(List.of());
    }
  }

  /** A filter for any source. */
  public Filter(List<FilterItem> anyOf, Optional<List<String>> exceptTypes) {
    this(anyOf, exceptTypes, List.of());
  }

  /** Events that match any of the items. */
  public Filter(List<FilterItem> anyOf) {
    this(anyOf, Optional.empty());
  }

  /** Any event; for reads and subscriptions. */
  public static Filter anyEvent() {
    return new Filter(List.of(), Optional.of(List.of()));
  }

  /**
   * The same without events of these types, besides those it leaves out already; for reads and
   * subscriptions.
   *
   * @throws IllegalArgumentException if this filter matches nothing, for want of alternatives
   */
  public Filter except(String... types) {
    if (exceptTypes.isEmpty()) {
      requireAlternatives(anyOf);
    }
    return new Filter(
        anyOf,
        Optional.of(
            Stream.concat(exceptTypes.stream().flatMap(List::stream), Stream.of(types)).toList()),
        sourcePrefixes);
  }

  /**
   * The same for sources that begin with one of these prefixes; for reads and subscriptions. The
   * node walks what the rest of the filter selects, which for {@link #anyEvent()} is the whole log.
   *
   * @throws IllegalArgumentException if this filter has prefixes already, or matches nothing
   */
  public Filter under(String prefix, String... more) {
    if (!sourcePrefixes.isEmpty()) {
      throw new IllegalArgumentException("the filter has prefixes already: " + sourcePrefixes);
    }
    return new Filter(
        anyOf, exceptTypes, Stream.concat(Stream.of(prefix), Stream.of(more)).toList());
  }

  private static void requireAlternatives(List<FilterItem> anyOf) {
    if (anyOf.isEmpty()) {
      throw new IllegalArgumentException(
          "a filter without alternatives matches nothing: for all other events, start with"
              + " Filter.anyEvent()");
    }
  }

  /** Whether this filter selects an event, as the log would decide it. */
  public boolean matches(Event event) {
    if (exceptTypes.isPresent() && exceptTypes.get().contains(event.type())) {
      return false;
    }
    if (!sourcePrefixes.isEmpty()
        && sourcePrefixes.stream().noneMatch(event.source()::startsWith)) {
      return false;
    }
    return anyOf.isEmpty()
        ? exceptTypes.isPresent()
        : anyOf.stream().anyMatch(item -> item.matches(event));
  }

  /** Events that match any of the items. */
  public static Filter anyOf(FilterItem... items) {
    return new Filter(List.of(items));
  }

  /** Events of any of these event types. */
  public static Filter types(String... types) {
    return anyOf(FilterItem.builder().types(types).build());
  }

  /** Events that carry all of these tags. */
  public static Filter tags(String... tags) {
    return anyOf(FilterItem.builder().tags(tags).build());
  }

  /** Events with this source type. */
  public static Filter sourceType(String sourceType) {
    return anyOf(FilterItem.builder().sourceType(sourceType).build());
  }

  /** Events with this stream type. */
  public static Filter streamType(String streamType) {
    return anyOf(FilterItem.builder().streamType(streamType).build());
  }
}
