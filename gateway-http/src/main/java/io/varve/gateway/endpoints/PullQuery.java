package io.varve.gateway.endpoints;

import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.SubscribeOptions;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Query;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The parameters of a pull.
 *
 * @param source only events of this source
 * @param filter only matching events
 * @param after only events at greater positions; 0 starts at the beginning
 * @param afterVersion only events of the source with greater versions
 * @param before when descending, only events at smaller positions
 * @param descending newest first
 * @param limit the maximum number of events
 * @param pollTimeout the long-poll timeout
 * @param consistency the read consistency
 * @param missing whether to return gap markers for expired events
 * @param erasures whether a filter also selects erasure notices
 * @param keyPrefix only events with this key prefix, plus stubs, notices and gap markers
 */
record PullQuery(
    Optional<String> source,
    Optional<Filter> filter,
    long after,
    OptionalLong afterVersion,
    OptionalLong before,
    boolean descending,
    int limit,
    Duration pollTimeout,
    ReadConsistency consistency,
    boolean missing,
    boolean erasures,
    Optional<String> keyPrefix) {

  static final String[] PARAMETERS = {
    "source",
    "filter",
    "prefix",
    "after",
    "afterVersion",
    "since",
    "before",
    "order",
    "limit",
    "wait",
    "consistency",
    "atLeast",
    "missing",
    "erasures",
    "keyPrefix"
  };

  static final int MAX_LIMIT = 1_000;
  static final int DEFAULT_LIMIT = 256;
  static final int MAX_WAIT_SECONDS = 60;

  /** A long poll is a subscription, so the limit on subscription filters applies. */
  private static final int MAX_WAIT_ITEMS = 16;

  static PullQuery of(Query query) {
    boolean descending = query.word("order", "asc", "asc", "desc").equals("desc");
    query.exclude("source", "filter");
    query.exclude("after", "afterVersion");
    query.exclude("wait", "keyPrefix");
    if (descending) {
      for (String name : new String[] {"after", "afterVersion", "since", "wait"}) {
        if (query.has(name)) {
          throw ProblemException.invalid(
              name, "'" + name + "' cannot be used with order=desc: use 'before'");
        }
      }
    } else if (query.has("before")) {
      throw ProblemException.invalid("before", "'before' requires order=desc: use 'after'");
    }
    Optional<String> source = query.name("source");
    if (query.has("afterVersion") && source.isEmpty()) {
      throw ProblemException.invalid("afterVersion", "'afterVersion' needs a 'source'");
    }
    Optional<Filter> filter = query.filterAndPrefix();
    if (query.has("wait") && filter.isPresent() && filter.get().anyOf().size() > MAX_WAIT_ITEMS) {
      throw ProblemException.invalid(
          "wait",
          "'wait' supports a filter of at most "
              + MAX_WAIT_ITEMS
              + " items, not "
              + filter.get().anyOf().size());
    }
    Duration wait = Duration.ofSeconds(query.number("wait", 0, MAX_WAIT_SECONDS).orElse(0));
    if (!wait.isZero() && filter.filter(Filter::hasFields).isPresent()) {
      throw ProblemException.invalid(
          "wait", "a long poll cannot select by 'fields': omit 'wait', or follow a type or tag");
    }
    return new PullQuery(
        source,
        filter,
        query.number("after", 0, Long.MAX_VALUE - 1).orElse(0),
        query.number("afterVersion", 0, Long.MAX_VALUE - 1),
        query.number("before", 1, Long.MAX_VALUE),
        descending,
        (int) query.number("limit", 1, MAX_LIMIT).orElse(DEFAULT_LIMIT),
        wait,
        query.consistency(true),
        query.flag("missing"),
        query.flag("erasures"),
        query.name("keyPrefix"));
  }

  /** Whether the event belongs on the page. */
  boolean shows(Event event) {
    return keyPrefix.isEmpty()
        || event.isErased()
        || event.isErasureNotice()
        || event.isMissing()
        || event.key().startsWith(keyPrefix.get());
  }

  /** Returns options that read one page, plus one event to detect a further page. */
  ReadOptions read() {
    ReadOptions.Builder options = ReadOptions.builder().limit(limit + 1L);
    source.ifPresent(options::source);
    filter.ifPresent(options::filter);
    if (missing) {
      options.tellMissing();
    }
    if (erasures) {
      options.tellErasures();
    }
    if (descending) {
      options.backward();
      before.ifPresent(position -> options.fromPosition(position - 1));
    } else if (afterVersion.isPresent()) {
      options.fromVersion(Math.addExact(afterVersion.getAsLong(), 1));
    } else {
      options.fromPosition(Math.addExact(after, 1));
    }
    // Monotonic reads: the node must have reached the client's position.
    return options
        .consistency(
            new ReadConsistency(
                consistency.answersLocally(), Math.max(consistency.atLeast(), after)))
        .build();
  }

  /** Returns the subscription options for a long poll after {@code position}. */
  SubscribeOptions follow(long position) {
    return new SubscribeOptions(
        source, filter, new SubscribeOptions.AfterPosition(position), missing, erasures, "");
  }

  /** Returns a query that continues after {@code position} and must observe {@code atLeast}. */
  PullQuery continuedAfter(long position, long atLeast) {
    return startingAfter(position, Duration.ZERO, ReadConsistency.atLeast(atLeast));
  }

  PullQuery startingAfter(long position) {
    return startingAfter(position, pollTimeout, consistency);
  }

  private PullQuery startingAfter(
      long position, Duration pollTimeout, ReadConsistency consistency) {
    return new PullQuery(
        source,
        filter,
        position,
        OptionalLong.empty(),
        before,
        descending,
        limit,
        pollTimeout,
        consistency,
        missing,
        erasures,
        keyPrefix);
  }
}
