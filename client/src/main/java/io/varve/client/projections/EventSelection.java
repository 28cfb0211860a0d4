package io.varve.client.projections;

import io.varve.client.Filter;
import io.varve.client.internal.transport.Convert;
import io.varve.client.json.FilterJson;
import io.varve.sources.GroupFilters;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.LoggerFactory;

/**
 * The events that a deferring projection applies. All releases that run a generation must agree on
 * them, or one would move the checkpoint past another's events. They may differ in types that one
 * does not know, because it defers those.
 *
 * <p>Stored as lines: the filter, then each type that any release has known, with a sign.
 */
final class EventSelection {
  private static final String HANDLED = "+";
  private static final String SKIPPED = "-";

  private final Projection<?> projection;
  private final Filter filter;
  private final Set<String> ignored;
  private final Set<String> handled;
  private final Set<String> skipped;

  private EventSelection(Projection<?> projection, TypedHandlers<?> handlers) {
    Filter declared = projection.filter().orElseGet(Filter::anyEvent);
    this.projection = projection;
    this.filter = new Filter(declared.anyOf(), Optional.of(List.of()), declared.sourcePrefixes());
    this.ignored = new TreeSet<>(handlers.ignoredTypes());
    declared.exceptTypes().ifPresent(ignored::addAll);
    this.skipped = handlers.skippedTypes();
    skipped.removeAll(ignored);
    this.handled = handlers.registeredTypes();
    handled.removeAll(skipped);
    handled.removeAll(ignored);
  }

  /**
   * Records the selection of an opened generation, if it defers.
   *
   * @throws ProjectionException if it contradicts the stored one, which is then unchanged
   */
  static void register(Projection<?> projection) {
    projection
        .deferringHandlers()
        .ifPresent(handlers -> new EventSelection(projection, handlers).store());
  }

  private void store() {
    if (!projection
        .store()
        .updateSelection(projection.name(), projection.generation(), this::mergeInto)) {
      LoggerFactory.getLogger(Projection.class)
          .warn(
              "the store of projection {} keeps no selection, so a changed filter or added handler goes undetected, and loses events unless you raise the generation",
              projection);
    }
  }

  private String mergeInto(String stored) {
    String first = stored.lines().findFirst().orElseGet(() -> FilterJson.text(filter));
    if (!GroupFilters.same(Convert.filter(FilterJson.readFilter(first)), Convert.filter(filter))) {
      throw changed(
          "has run with the filter " + first + ", and now declares " + FilterJson.text(filter));
    }
    Set<String> lines = new TreeSet<>(stored.lines().skip(1).toList());
    for (String type : handled) {
      if (lines.contains(line(SKIPPED, type))) {
        throw changed("has run without a handler for '" + type + "', and now has one");
      }
      lines.add(line(HANDLED, type));
    }
    for (String type : skipped) {
      if (lines.contains(line(HANDLED, type))) {
        throw changed("has run with a handler for '" + type + "', and now has none");
      }
      lines.add(line(SKIPPED, type));
    }
    // Ignoring a handled type discards its events on purpose, and can be rolled back.
    for (String type : ignored) {
      if (!lines.contains(line(HANDLED, type))) {
        lines.add(line(SKIPPED, type));
      }
    }
    return first + "\n" + String.join("\n", lines);
  }

  private static String line(String sign, String type) {
    return sign + URLEncoder.encode(type, StandardCharsets.UTF_8);
  }

  private ProjectionException changed(String how) {
    return new ProjectionException(
        "generation %s of projection '%s' %s: one release would move the checkpoint past the other's events. Raise the generation to rebuild"
            .formatted(projection.generation(), projection.name(), how));
  }
}
