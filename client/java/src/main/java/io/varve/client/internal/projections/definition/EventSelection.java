package io.varve.client.internal.projections.definition;

import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.internal.json.FilterJson;
import io.varve.client.internal.transport.Convert;
import io.varve.client.projections.CheckpointStore;
import io.varve.client.projections.Projection;
import io.varve.client.projections.ProjectionException;
import io.varve.client.serialization.NewerEventException;
import io.varve.sources.GroupFilters;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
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
 * <p>A registered type without a handler is undecided until a runner {@linkplain #recordSkip skips}
 * one of its events, or a release handles it. The record decides atomically which comes first, so
 * this holds for runners that are already running, and for events that have expired since.
 *
 * <p>Stored as lines: the filter, then each type that any release has known, with a sign. Version
 * 0.8 keeps lines with signs that it does not know. It skips without asking, and so records its
 * types without a handler as skipped when it starts.
 */
public final class EventSelection {
  private static final String HANDLED = "+";
  private static final String SKIPPED = "-";

  /** Some release has registered the type without a handler, and asks before it skips an event. */
  private static final String UNHANDLED = "?";

  private final ProjectionDefinition<?> projection;
  private final Filter filter;
  private final Set<String> ignored;
  private final Set<String> handled;
  private final Set<String> skipped;

  private EventSelection(ProjectionDefinition<?> projection, HandlerTable<?> handlers) {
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
  public static void register(ProjectionDefinition<?> projection) {
    projection
        .deferringHandlers()
        .ifPresent(handlers -> new EventSelection(projection, handlers).store());
  }

  /**
   * Records that an event without a handler is about to be skipped.
   *
   * @return the candidates whose events may be skipped from now on
   * @throws NewerEventException if another release handles the event's type
   */
  public static Set<String> recordSkip(
      ProjectionDefinition<?> projection, Event event, Set<String> candidates) {
    Set<String> allowed = new HashSet<>(candidates);
    boolean _ =
        projection
            .store()
            .updateSelection(
                projection.name(),
                projection.generation(),
                stored -> {
                  if (stored.isEmpty()) {
                    // An operator has cleared the record.
                    return stored;
                  }
                  Set<String> lines = typeLines(stored);
                  if (lines.contains(line(HANDLED, event.type()))) {
                    throw NewerEventException.ofUnhandledType(event);
                  }
                  lines.add(line(SKIPPED, event.type()));
                  allowed.removeIf(type -> !lines.contains(line(SKIPPED, type)));
                  return text(stored.lines().findFirst().orElseThrow(), lines);
                });
    return allowed;
  }

  private void store() {
    CheckpointStore<?> store = projection.store();
    boolean advanced =
        !skipped.isEmpty()
            && store.checkpoints(projection.name(), projection.generation()).stream()
                .anyMatch(checkpoint -> checkpoint.position() > 0);
    if (!store.updateSelection(
        projection.name(), projection.generation(), stored -> mergeInto(stored, advanced))) {
      LoggerFactory.getLogger(Projection.class)
          .warn(
              "the store of projection {} keeps no selection, so a changed filter or added handler goes undetected, and loses events unless you raise the generation",
              projection);
    }
  }

  private String mergeInto(String stored, boolean advanced) {
    String first = stored.lines().findFirst().orElseGet(() -> FilterJson.text(filter));
    if (!GroupFilters.same(Convert.filter(FilterJson.readFilter(first)), Convert.filter(filter))) {
      throw changed(
          "has run with the filter " + first + ", and now declares " + FilterJson.text(filter));
    }
    Set<String> lines = typeLines(stored);
    for (String type : handled) {
      if (lines.contains(line(SKIPPED, type))) {
        throw changed("has run without a handler for '" + type + "', and now has one");
      }
      lines.add(line(HANDLED, type));
    }
    // Without a record, nothing tells which events the checkpoint has passed.
    String unhandled = stored.isEmpty() && advanced ? SKIPPED : UNHANDLED;
    for (String type : skipped) {
      // With both lines this may be a rollback, which defers the type's events.
      if (lines.contains(line(HANDLED, type)) && !lines.contains(line(UNHANDLED, type))) {
        throw changed("has run with a handler for '" + type + "', and now has none");
      }
      lines.add(line(unhandled, type));
    }
    // Ignoring a handled type discards its events on purpose, and can be rolled back.
    for (String type : ignored) {
      if (!lines.contains(line(HANDLED, type))) {
        lines.add(line(SKIPPED, type));
      }
    }
    return text(first, lines);
  }

  private static Set<String> typeLines(String stored) {
    return new TreeSet<>(stored.lines().skip(1).toList());
  }

  private static String text(String filter, Set<String> typeLines) {
    return filter + "\n" + String.join("\n", typeLines);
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
