package io.varve.client;

import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A page of sources, sorted by name.
 *
 * @param sources the state of each source
 * @param head the head at which the page was read
 * @param next the options for the next page; empty on the last page
 */
public record SourcesPage(List<SourceState> sources, long head, Optional<ListSourcesOptions> next) {
  public SourcesPage {
    sources = List.copyOf(sources);
    Objects.requireNonNull(next, "next");
  }
}
