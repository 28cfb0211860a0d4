package io.varve.spring;

import io.varve.client.Filter;
import io.varve.client.GroupSettings;
import io.varve.client.GroupStart;
import io.varve.client.Groups;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.BindHandler;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.boot.context.properties.bind.UnboundConfigurationPropertiesException;
import org.springframework.boot.context.properties.bind.handler.NoUnboundElementsBindHandler;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.UnboundElementsSourceFilter;

/** The properties under {@code varve.groups.NAME}. */
record GroupProperties(
    @DefaultValue("true") boolean enabled,
    @DefaultValue("true") boolean create,
    @DefaultValue("1") int concurrency,
    @DefaultValue("64") int batchEvents,
    @Nullable String log,
    @Nullable String logPrefix,
    @Nullable FilterProperties filter,
    @Nullable String start,
    @Nullable Integer attempts) {
  private static final Logger LOG = LoggerFactory.getLogger(GroupProperties.class);
  private static final int MAX_ATTEMPTS = 1_000_000;

  GroupProperties {
    if (attempts != null && (attempts < 1 || attempts > MAX_ATTEMPTS)) {
      throw new IllegalArgumentException("attempts must be 1 to " + MAX_ATTEMPTS + ": " + attempts);
    }
    if (start != null && !create) {
      throw new IllegalArgumentException("start applies only to a new group, and create is false");
    }
    if (start != null
        && GroupStart.parse(start) instanceof GroupStart.AfterPosition
        && logPrefix != null) {
      throw new IllegalArgumentException("start cannot be a position with log-prefix");
    }
  }

  static GroupProperties defaults() {
    return new Binder().bindOrCreate("defaults", GroupProperties.class);
  }

  /** Binds the properties by group name. */
  static Map<String, GroupProperties> bind(Binder binder) {
    Bindable<Map<String, GroupProperties>> groups =
        Bindable.mapOf(String.class, GroupProperties.class);
    try {
      return binder
          .bind(
              "varve.groups",
              groups,
              new NoUnboundElementsBindHandler(
                  BindHandler.DEFAULT, new UnboundElementsSourceFilter()))
          .orElse(Map.of());
    } catch (BindException e) {
      // A misspelled filter is fatal because it would create a group that cannot be corrected.
      if (!(e.getCause() instanceof UnboundConfigurationPropertiesException unknown)
          || unknown.getUnboundProperties().stream().anyMatch(GroupProperties::isFilter)) {
        throw e;
      }
      unknown
          .getUnboundProperties()
          .forEach(property -> LOG.warn("Ignoring the unknown property {}", property.getName()));
      return binder.bind("varve.groups", groups).orElse(Map.of());
    }
  }

  private static boolean isFilter(ConfigurationProperty property) {
    return property.getName().toString().matches("varve\\.groups.+\\.filter.*");
  }

  /** The settings of a new group. */
  GroupSettings settings() {
    GroupSettings settings = GroupSettings.defaults();
    if (filter != null) {
      settings = settings.withFilter(filter.toFilter());
    }
    return attempts == null ? settings : settings.withAttempts(attempts);
  }

  GroupStart groupStart() {
    return start == null ? GroupStart.first() : GroupStart.parse(start);
  }

  /**
   * Compares the properties that are set with the group, if it exists. Different attempts are only
   * logged, so that an operator's update does not prevent restarts.
   *
   * @throws IllegalStateException if the group has a different filter
   */
  void checkExisting(Groups groups, String name) {
    if (filter == null && attempts == null) {
      return;
    }
    groups.list().stream()
        .filter(group -> group.name().equals(name) && group.isPrefix() == (logPrefix != null))
        .forEach(group -> compare(name, group.settings()));
  }

  private void compare(String name, GroupSettings existing) {
    if (filter != null && existing.filter().filter(filter::isSameAs).isEmpty()) {
      throw new IllegalStateException(
          "varve.groups.%s.filter is %s, but the group exists with %s. A filter cannot change: use another group name, or delete the group"
              .formatted(
                  name,
                  filter.toFilter(),
                  existing.filter().map(Filter::toString).orElse("no filter")));
    }
    if (attempts != null && attempts != existing.attempts()) {
      LOG.warn(
          "varve.groups.{}.attempts is {}, but the group exists with {}, which applies. Change it with 'varve group update'",
          name,
          attempts,
          existing.attempts());
    }
  }
}
