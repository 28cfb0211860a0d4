package io.varve.client;

import io.varve.client.internal.text.Names;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Selects the events that match any of its items. The log rejects a filter without items; use
 * {@link #anyEvent()} to select everything.
 *
 * <p>Reads and subscriptions can also exclude event types, match any event, and select sources by
 * prefix:
 *
 * <pre>{@code
 * Filter.tags("order:42").except("Viewed")
 * Filter.anyEvent().except("Heartbeat")
 * Filter.types("OrderPlaced").under("order/")
 * }</pre>
 *
 * <p>A {@link ConcurrencyScope} rejects such filters.
 *
 * @param anyOf the alternatives: 1 to 1,024 for reads and conditions (1,024 in total per append), 1
 *     to 16 for subscriptions. An empty list matches any event if {@code exceptTypes} is present
 * @param exceptTypes event types to exclude; at most 64. If present, even as an empty list, the
 *     filter is for reads and subscriptions only
 * @param sourcePrefixes if not empty, the source must start with one of these, and {@code
 *     exceptTypes} is present; at most 16
 */
public record Filter(
    List<FilterItem> anyOf, Optional<List<String>> exceptTypes, List<String> sourcePrefixes) {

  public Filter {
    anyOf = List.copyOf(anyOf);
    sourcePrefixes = Names.requireAll(sourcePrefixes, "sourcePrefix");
    exceptTypes = exceptTypes.map(types -> Names.requireAll(types, "type"));
    if (exceptTypes.isEmpty() && !sourcePrefixes.isEmpty()) {
      requireAlternatives(anyOf);
      exceptTypes = Optional.of(List.of());
    }
  }

  /** Events that match any of the items. */
  public Filter(List<FilterItem> anyOf) {
    this(anyOf, Optional.empty(), List.of());
  }

  /** Any event; for reads and subscriptions. */
  public static Filter anyEvent() {
    return new Filter(List.of(), Optional.of(List.of()), List.of());
  }

  /**
   * Returns a copy that also excludes these event types; for reads and subscriptions.
   *
   * @throws IllegalArgumentException if this filter matches nothing because it has no items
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
   * Returns a copy restricted to sources with one of these prefixes; for reads and subscriptions.
   * The node scans everything that the rest of the filter selects, which for {@link #anyEvent()} is
   * the whole log.
   *
   * @throws IllegalArgumentException if this filter already has prefixes, or matches nothing
   */
  public Filter under(String prefix, String... more) {
    if (!sourcePrefixes.isEmpty()) {
      throw new IllegalArgumentException(
          "the filter already has source prefixes: " + sourcePrefixes);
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

  /** Returns whether any item names a field index. */
  public boolean hasFields() {
    for (FilterItem item : anyOf) {
      if (!item.fields().isEmpty()) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether the event matches, by the same rules as on the server.
   *
   * @throws IllegalStateException if this filter {@linkplain #hasFields has fields}
   */
  public boolean matches(Event event) {
    if (hasFields()) {
      throw new IllegalStateException(
          "only the server can evaluate a filter that names a field index: use indexes().match");
    }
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

  /**
   * Events that have this value in a {@linkplain VarveClient#indexes() field index}; for reads,
   * conditions and erasures. These fail with {@link FailedPreconditionException} if the index is
   * unknown or still building. Subscriptions, groups and projections reject the filter.
   *
   * @param value 1 to 512 bytes
   */
  public static Filter field(String index, String value) {
    return anyOf(FilterItem.builder().field(index, value).build());
  }

  /** Like {@link #field(String, String)}. The number 7 and the string "7" are one value. */
  public static Filter field(String index, long value) {
    return field(index, Long.toString(value));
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
