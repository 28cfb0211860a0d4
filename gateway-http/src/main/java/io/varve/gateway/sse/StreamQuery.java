package io.varve.gateway.sse;

import com.linecorp.armeria.common.RequestHeaders;
import io.varve.client.Filter;
import io.varve.gateway.http.Endpoint;
import io.varve.gateway.http.Operation;
import io.varve.gateway.http.PrefixSet;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Query;
import io.varve.gateway.http.Since;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/**
 * The parameters of a stream request.
 *
 * @param filter the filter as requested, before normalization
 * @param after the exclusive start position; empty means the head
 * @param since replaces {@code after}; empty when a client resumes
 * @param afterField the parameter or header that supplied {@code after}, for error messages
 * @param logIdentity the expected log identity; empty accepts any
 * @param missing whether to send gap markers for expired events
 * @param grantsTag the tag of the grants that the client knows, if it asked for change notices
 * @param confirm whether to send {@link Confirmations}
 */
record StreamQuery(
    FeedSelection selection,
    Optional<Filter> filter,
    OptionalLong after,
    Optional<Since> since,
    String afterField,
    Optional<UUID> logIdentity,
    boolean missing,
    Omissions omissions,
    Optional<String> grantsTag,
    boolean confirm) {

  /** How many sources and prefixes one stream may name. */
  static final int MAX_SOURCES = 1_024;

  /** How long a source's name may be, in bytes of UTF-8. */
  private static final int MAX_SOURCE_BYTES = 512;

  /** The header sent by a reconnecting client. */
  static final String LAST_EVENT_ID = "last-event-id";

  /** The equivalent query parameter, which EventSource polyfills use. */
  private static final String LAST_EVENT_ID_PARAMETER = "lastEventId";

  static Operation operation(Endpoint endpoint) {
    return Operation.of(
            "stream",
            endpoint,
            "filter",
            "prefix",
            "after",
            "since",
            "missing",
            "erasures",
            "grants",
            "confirm",
            "ownClient",
            "ownBuffer",
            "ownFrom")
        // Some polyfills append another lastEventId on each reconnect.
        .repeating("source", "under", "partOf", "keyPrefix", LAST_EVENT_ID_PARAMETER)
        .streaming();
  }

  /**
   * Parses a request.
   *
   * @throws ProblemException 400, naming the invalid field
   */
  static StreamQuery of(Query query, RequestHeaders headers) {
    requireNoGaps(headers.path());
    SortedSet<String> sources = names(query, "source", 0);
    SortedSet<String> prefixes = names(query, "under", sources.size());
    if (!prefixes.isEmpty() && (query.has("filter") || query.has("prefix"))) {
      throw ProblemException.invalid(
          "under", "'under' cannot be combined with 'filter' or 'prefix'");
    }
    if (!sources.isEmpty() && query.has("filter")) {
      throw ProblemException.invalid("filter", "specify sources or a filter, not both");
    }
    Optional<Filter> filter = query.filterAndPrefix();
    if (filter.filter(Filter::hasFields).isPresent()) {
      throw ProblemException.invalid(
          "filter", "a stream cannot select by 'fields': read /v1/events, or follow a type or tag");
    }
    if (headers.getAll(LAST_EVENT_ID).size() > 1) {
      throw ProblemException.invalid("Last-Event-ID", "duplicate Last-Event-ID header");
    }
    // Validated even when a last event id overrides it.
    OptionalLong after =
        query.text("after").map(StreamQuery::after).orElseGet(() -> OptionalLong.of(0));
    Optional<Since> since = Since.of(query);
    String afterField = "after";
    List<String> polyfills = query.all(LAST_EVENT_ID_PARAMETER);
    String resumed = polyfills.isEmpty() ? "" : polyfills.get(polyfills.size() - 1);
    if (!resumed.isEmpty()) {
      afterField = LAST_EVENT_ID_PARAMETER;
    }
    if (!headers.get(LAST_EVENT_ID, "").isEmpty()) {
      // The header is newer, because an EventSource reconnects to its original URL.
      resumed = headers.get(LAST_EVENT_ID, "");
      afterField = "Last-Event-ID";
    }
    if (!resumed.isEmpty()) {
      after = OptionalLong.of(position(resumed, afterField, "a position, 0 or more"));
      since = Optional.empty();
    }
    return new StreamQuery(
        selection(sources, prefixes, filter, query.flag("erasures")),
        filter,
        after,
        since,
        afterField,
        query.uuid("logIdentity"),
        query.flag("missing"),
        Omissions.of(query, sources, prefixes),
        query.name("grants"),
        query.flag("confirm"));
  }

  /** Whether the path's query string identifies an {@code EventSource} polyfill. */
  static boolean isOfEventSource(String path) {
    return path.replace('?', '&').contains("&" + LAST_EVENT_ID_PARAMETER + "=");
  }

  /** Rejects empty parameters, except from polyfills, which leave one when removing lastEventId. */
  private static void requireNoGaps(String path) {
    String query = path.substring(path.indexOf('?') + 1);
    boolean gaps = query.startsWith("&") || query.endsWith("&") || query.contains("&&");
    if (gaps && !isOfEventSource(path)) {
      throw ProblemException.invalid("query", "the query has a stray '&'");
    }
  }

  private static SortedSet<String> names(Query query, String field, int others) {
    SortedSet<String> names = new TreeSet<>();
    query.all(field).forEach(name -> names.add(source(name, field)));
    int all = names.size() + others;
    if (all > MAX_SOURCES) {
      throw ProblemException.invalid(
          field, "a stream can follow at most " + MAX_SOURCES + " sources, got " + all);
    }
    return names;
  }

  private static FeedSelection selection(
      SortedSet<String> sources,
      SortedSet<String> prefixes,
      Optional<Filter> filter,
      boolean notices) {
    if (filter.isPresent()) {
      return new FeedSelection.Matching(filter.get(), notices);
    }
    return sources.isEmpty() && prefixes.isEmpty()
        ? new FeedSelection.WholeLog()
        : new FeedSelection.Sources(sources, new PrefixSet(prefixes));
  }

  private static String source(String value, String field) {
    int bytes = value.getBytes(StandardCharsets.UTF_8).length;
    if (bytes < 1 || bytes > MAX_SOURCE_BYTES) {
      throw ProblemException.invalid(
          field, "a source must be 1 to " + MAX_SOURCE_BYTES + " bytes of UTF-8, got " + bytes);
    }
    return value;
  }

  private static OptionalLong after(String value) {
    return value.equals("head")
        ? OptionalLong.empty()
        : OptionalLong.of(position(value, "after", "a position, 0 or more, or head"));
  }

  /** Unlike other routes, accepts leading zeros for backward compatibility. */
  private static long position(String value, String field, String wanted) {
    try {
      if (value.chars().allMatch(c -> c >= '0' && c <= '9')) {
        return Long.parseLong(value);
      }
    } catch (NumberFormatException tooLargeOrEmpty) {
      // Reported below.
    }
    throw ProblemException.invalid(
        field, field + " must be " + wanted + ": '" + Query.shortened(value) + "'");
  }
}
