package io.varve.statemachine;

import java.util.List;

/**
 * A page of sources.
 *
 * @param sources the sources, in UTF-8 byte order of their names
 * @param more whether another page starts after the last source; if so, this page is not empty
 */
public record SourcePage(List<ListedSource> sources, boolean more) {
  public SourcePage {
    sources = List.copyOf(sources);
  }

  /**
   * A source and its version.
   *
   * @param source its name
   * @param version how many events it has had, at least 1
   * @param lastPosition the position of the newest of them
   */
  public record ListedSource(String source, long version, long lastPosition) {}
}
