package io.varve.cli.command;

import io.varve.client.Erasures;
import io.varve.client.FieldMatch;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.ReadOptions;
import io.varve.client.internal.json.FilterJson;
import io.varve.client.internal.json.JsonSyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that select events by source, prefix, filter or indexed value. */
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
      names = "--where",
      paramLabel = "NAME=VALUE",
      description =
          "Only events with this value in the index NAME. If repeated, all must match. Only for read, export and erase.")
  private List<String> where = new ArrayList<>();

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
      throw new UsageException(
          "--prefix is empty: name the start of the sources, or select in another way");
    }
    if ("".equals(source) && !where.isEmpty()) {
      // In a filter item, an empty source would mean any source.
      throw new UsageException("--source is empty: leave it out for all sources");
    }
    filter();
  }

  /** Like {@link #check}, for commands that follow the log. */
  public void checkForSubscription() {
    check();
    if (filter().filter(Filter::hasFields).isPresent()) {
      throw new UsageException(
          (where.isEmpty() ? "--filter" : "--where")
              + ": subscriptions and groups cannot select by an index. Follow a type or tag, or use 'varve read'");
    }
  }

  /** Returns the source, unless {@link #filter} includes it. */
  public Optional<String> source() {
    return exceptTypes.isEmpty() && where.isEmpty()
        ? Optional.ofNullable(source)
        : Optional.empty();
  }

  /** Returns the filter; empty if at most a source is selected. */
  public Optional<Filter> filter() {
    if (exceptTypes.isEmpty() && prefix == null && where.isEmpty()) {
      return given();
    }
    Filter all =
        source == null
            ? given().orElseGet(Filter::anyEvent)
            : Filter.anyOf(FilterItem.builder().source(source).build());
    if (!where.isEmpty()) {
      all = withFields(all);
    }
    try {
      return Optional.of(
          (prefix == null ? all : all.under(prefix)).except(exceptTypes.toArray(String[]::new)));
    } catch (IllegalArgumentException e) {
      throw new UsageException("--filter: " + e.getMessage());
    }
  }

  private Filter withFields(Filter given) {
    boolean anyEvent = given.anyOf().isEmpty() && given.exceptTypes().isPresent();
    List<FilterItem> items = anyEvent ? List.of(FilterItem.builder().build()) : given.anyOf();
    return new Filter(
        items.stream().map(this::withFields).toList(), given.exceptTypes(), given.sourcePrefixes());
  }

  private FilterItem withFields(FilterItem item) {
    List<FieldMatch> fields = new ArrayList<>(item.fields());
    for (String match : where) {
      int equals = match.indexOf('=');
      if (equals < 1 || equals == match.length() - 1) {
        throw new UsageException("--where must be NAME=VALUE, with neither empty: " + match);
      }
      fields.add(new FieldMatch(match.substring(0, equals), match.substring(equals + 1)));
    }
    return new FilterItem(
        item.source(),
        item.sourceType(),
        item.streamType(),
        item.streamId(),
        item.types(),
        item.tags(),
        fields);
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
    if (source == null && prefix == null && filter == null && where.isEmpty()) {
      return Optional.empty();
    }
    if (prefix != null && filter == null && exceptTypes.isEmpty() && where.isEmpty()) {
      return Optional.of(new Erasures.Selection.Prefix(prefix));
    }
    return source()
        .<Erasures.Selection>map(Erasures.Selection.Source::new)
        .or(() -> filter().map(Erasures.Selection.Matching::new));
  }
}
