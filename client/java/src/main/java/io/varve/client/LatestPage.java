package io.varve.client;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A page of the newest event of each key, sorted by key.
 *
 * <p>The pages do not form a snapshot, but none is older than {@code asOf}. To miss nothing, apply
 * them so that the highest position wins, then subscribe after {@code asOf}.
 *
 * @param events the newest event of each key, omitting keys removed by a tombstone
 * @param asOf the head at which the first page was read; the same on every page
 * @param next the options for the next page; empty on the last page
 */
public record LatestPage(List<Event> events, long asOf, Optional<LatestOptions> next) {
  public LatestPage {
    events = List.copyOf(events);
    Objects.requireNonNull(next, "next");
  }
}
