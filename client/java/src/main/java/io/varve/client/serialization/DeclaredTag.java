package io.varve.client.serialization;

import io.varve.client.Filter;
import io.varve.client.commands.EventTag;
import io.varve.client.internal.util.EventClasses;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;

/**
 * A tag that events declare with {@link EventTag}, from which filters are built. Immutable and
 * thread-safe.
 *
 * <pre>{@code
 * static final DeclaredTag<Sku> SKU = DeclaredTag.of(StockEvent.class, "sku", Sku.class);
 *
 * Stock stock = decision.load(Stock.FOLD, SKU.filter(sku));
 * }</pre>
 *
 * @param <V> the type of the tag's values
 */
public final class DeclaredTag<V> {
  private final String name;

  private DeclaredTag(String name) {
    this.name = name;
  }

  /**
   * Finds a tag's declaration.
   *
   * @param events an event class, or a sealed type whose classes all declare the tag
   * @param name the text before the tag's colon
   * @param values the class of the annotated component, or of its elements
   * @throws IllegalArgumentException if a class has no such tag, or declares it for other values
   */
  public static <V> DeclaredTag<V> of(Class<?> events, String name, Class<V> values) {
    List<Class<?>> classes = EventClasses.concrete(events).toList();
    if (classes.isEmpty()) {
      throw new IllegalArgumentException(
          events.getName() + " is abstract: name an event class, or a sealed type");
    }
    for (Class<?> event : classes) {
      List<Class<?>> declared = DeclaredTags.valueClasses(event, name);
      if (declared.isEmpty()) {
        throw new IllegalArgumentException(
            ("%s declares no tag '%s', but %s: annotate a component with @EventTag(\"%s\")."
                    + " Stored events keep their tags, so a renamed component must keep its tag's name")
                .formatted(event.getName(), name, new TreeSet<>(DeclaredTags.names(event)), name));
      }
      for (Class<?> one : declared) {
        if (!one.isAssignableFrom(EventClasses.boxed(values))) {
          throw new IllegalArgumentException(
              "%s declares the tag '%s' for a %s, not for a %s"
                  .formatted(event.getName(), name, one.getName(), values.getName()));
        }
      }
    }
    return new DeclaredTag<>(name);
  }

  /** Returns a filter for the events of any type that have this tag with the value. */
  public Filter filter(V value) {
    return Filter.tags(tag(value));
  }

  /**
   * Returns the tag as it is stored, such as {@code sku:7}, for a {@link
   * io.varve.client.FilterItem} with further labels.
   */
  public String tag(V value) {
    Objects.requireNonNull(value, "value");
    return DeclaredTags.tags(name, name, value).findFirst().orElseThrow();
  }

  @Override
  public String toString() {
    return name;
  }
}
