package io.varve.cli.events;

import io.varve.cli.command.UsageException;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.json.FilterJson;
import io.varve.client.json.JsonSyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that say which events: one source's, a filter's, or all. */
final class Selection {

  @Option(names = "--source", paramLabel = "S", description = "Only events of this source.")
  private @Nullable String source;

  @Option(
      names = "--filter",
      paramLabel = "JSON",
      description =
          "Only events that match, e.g."
              + " '{\"anyOf\":[{\"types\":[\"OrderPlaced\"],\"tags\":[\"customer:7\"]}]}'.")
  private @Nullable String filter;

  @Option(
      names = "--except-type",
      paramLabel = "T",
      description = "No events of this type. May be repeated.")
  private List<String> exceptTypes = new ArrayList<>();

  /**
   * Refuses what contradicts itself.
   *
   * @throws UsageException if it does
   */
  void check() {
    if (source != null && filter != null) {
      throw new UsageException("--source and --filter exclude each other");
    }
    filter();
  }

  /** The source, unless the filter names it. */
  Optional<String> source() {
    return exceptTypes.isEmpty() ? Optional.ofNullable(source) : Optional.empty();
  }

  Optional<Filter> filter() {
    if (exceptTypes.isEmpty()) {
      return given();
    }
    Filter all =
        source == null
            ? given().orElseGet(Filter::anyEvent)
            : Filter.anyOf(FilterItem.builder().source(source).build());
    try {
      return Optional.of(all.except(exceptTypes.toArray(String[]::new)));
    } catch (IllegalArgumentException e) {
      throw new UsageException("--filter: " + e.getMessage());
    }
  }

  private Optional<Filter> given() {
    if (filter == null) {
      return Optional.empty();
    }
    try {
      return Optional.of(FilterJson.readFilter(filter));
    } catch (JsonSyntaxException e) {
      throw new UsageException("--filter: " + e.getMessage());
    }
  }
}
