package io.varve.cli.command;

import io.varve.client.Erasures;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.ReadOptions;
import io.varve.client.json.FilterJson;
import io.varve.client.json.JsonSyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that select events by source, prefix or filter. */
public final class EventSelection {

  @Option(names = "--source", paramLabel = "S", description = "Only events of this source.")
  private @Nullable String source;

  @Option(
      names = "--prefix",
      paramLabel = "P",
      description = "Only events of sources with this prefix.")
  private @Nullable String prefix;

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
      description = "Exclude events of this type. May be repeated.")
  private List<String> exceptTypes = new ArrayList<>();

  /**
   * Validates the options.
   *
   * @throws UsageException if they conflict or are malformed
   */
  public void check() {
    if (source != null && filter != null) {
      throw new UsageException("--source and --filter exclude each other");
    }
    if (source != null && prefix != null) {
      throw new UsageException("--source and --prefix exclude each other");
    }
    if ("".equals(prefix)) {
      throw new UsageException("--prefix is empty: leave it out for all sources");
    }
    filter();
  }

  /** Returns the source, unless {@link #filter} includes it. */
  public Optional<String> source() {
    return exceptTypes.isEmpty() ? Optional.ofNullable(source) : Optional.empty();
  }

  /** Returns the filter; empty if at most a source is selected. */
  public Optional<Filter> filter() {
    if (exceptTypes.isEmpty() && prefix == null) {
      return given();
    }
    Filter all =
        source == null
            ? given().orElseGet(Filter::anyEvent)
            : Filter.anyOf(FilterItem.builder().source(source).build());
    try {
      return Optional.of(
          (prefix == null ? all : all.under(prefix)).except(exceptTypes.toArray(String[]::new)));
    } catch (IllegalArgumentException e) {
      throw new UsageException("--filter: " + e.getMessage());
    }
  }

  /** Returns the whole selection as a filter; empty if no flag is given. */
  public Optional<Filter> asFilter() {
    return filter()
        .or(() -> source().map(name -> Filter.anyOf(FilterItem.builder().source(name).build())));
  }

  /** Returns options that read the selected events and report expired ones. */
  public ReadOptions.Builder read() {
    ReadOptions.Builder options = ReadOptions.builder().tellMissing();
    source().ifPresent(options::source);
    filter().ifPresent(options::filter);
    return options;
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

  /** Which events to erase; empty if no flag names any. */
  public Optional<Erasures.Selection> toErase() {
    if (source == null && prefix == null && filter == null) {
      return Optional.empty();
    }
    if (prefix != null && filter == null && exceptTypes.isEmpty()) {
      return Optional.of(new Erasures.Selection.Prefix(prefix));
    }
    return source()
        .<Erasures.Selection>map(Erasures.Selection.Source::new)
        .or(() -> filter().map(Erasures.Selection.Matching::new));
  }
}
