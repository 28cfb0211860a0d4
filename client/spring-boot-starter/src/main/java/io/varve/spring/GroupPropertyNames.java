package io.varve.spring;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;
import org.springframework.core.env.Environment;

/**
 * Assigns the properties under {@code varve.groups} to groups. Spring's binding of maps cannot do
 * this: an environment variable spells a dash, dot, underscore or capital in a group's name in
 * other ways, and does not show where the name ends.
 */
final class GroupPropertyNames {
  private static final Logger LOG = LoggerFactory.getLogger(GroupProperties.class);
  private static final ConfigurationPropertyName ROOT =
      ConfigurationPropertyName.of("varve.groups");

  /** The settings' names, such as {@code filter.sourceType}, by their uniform spelling. */
  private static final Map<String, String> SETTINGS =
      Stream.concat(
              components("", GroupProperties.class), components("filter.", FilterProperties.class))
          .collect(Collectors.toMap(GroupPropertyNames::uniform, name -> name));

  /** One way to read a property's name. The setting is empty if it is unknown. */
  private record Reading(String group, boolean exact, String rest, Optional<String> setting) {}

  private GroupPropertyNames() {}

  /**
   * Binds the properties of each group.
   *
   * @throws IllegalStateException if one belongs to no group or to several, or is an unknown part
   *     of a filter
   */
  static Map<String, GroupProperties> bind(Environment environment, Set<String> groups) {
    Map<String, List<ConfigurationPropertySource>> sources = new HashMap<>();
    groups.forEach(group -> sources.put(group, new ArrayList<>()));
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      if (source instanceof IterableConfigurationPropertySource names) {
        // One source for each of the environment's, to keep their precedence.
        rename(names, groups).forEach((group, properties) -> sources.get(group).add(properties));
      }
    }
    Map<String, GroupProperties> bound = new HashMap<>();
    sources.forEach(
        (group, own) ->
            bound.put(
                group,
                new Binder(own, new PropertySourcesPlaceholdersResolver(environment))
                    .bindOrCreate(prefix(group), GroupProperties.class)));
    return bound;
  }

  /** Returns a source's properties by group, under their canonical names. */
  private static Map<String, MapConfigurationPropertySource> rename(
      IterableConfigurationPropertySource source, Set<String> groups) {
    Map<String, MapConfigurationPropertySource> renamed = new HashMap<>();
    for (ConfigurationPropertyName name : source.filter(ROOT::isAncestorOf)) {
      Reading reading = read(name, groups);
      ConfigurationProperty property = source.getConfigurationProperty(name);
      if (property != null && reading.setting.isPresent()) {
        renamed
            .computeIfAbsent(reading.group, any -> new MapConfigurationPropertySource())
            .put(prefix(reading.group) + "." + reading.setting.get(), property.getValue());
      }
    }
    return renamed;
  }

  private static String prefix(String group) {
    return ROOT + "[" + group + "]";
  }

  private static Reading read(ConfigurationPropertyName name, Set<String> groups) {
    int end = name.getNumberOfElements();
    boolean indexed = name.isNumericIndex(end - 1);
    List<String> parts =
        IntStream.range(ROOT.getNumberOfElements(), indexed ? end - 1 : end)
            .mapToObj(i -> name.getElement(i, Form.ORIGINAL))
            .toList();
    String index = indexed ? "[" + name.getLastElement(Form.ORIGINAL) + "]" : "";

    List<Reading> readings = new ArrayList<>();
    for (int split = 0; split < parts.size(); split++) {
      String spelled = String.join(".", parts.subList(0, split));
      String rest = uniform(String.join("", parts.subList(split, parts.size())));
      for (String group : groups) {
        if (uniform(group).equals(uniform(spelled))) {
          readings.add(
              new Reading(
                  group,
                  group.equals(spelled),
                  rest,
                  Optional.ofNullable(SETTINGS.get(rest)).map(setting -> setting + index)));
        }
      }
    }
    if (readings.isEmpty()) {
      throw new IllegalStateException(
          name
              + " is set, but no method has a @GroupHandler for that group; known groups: "
              + new TreeSet<>(groups));
    }
    List<Reading> known = readings.stream().filter(reading -> reading.setting.isPresent()).toList();
    List<Reading> exact = known.stream().filter(Reading::exact).toList();
    List<Reading> best = exact.isEmpty() ? known : exact;
    if (best.size() > 1) {
      throw new IllegalStateException(
          name
              + " matches the groups "
              + best.stream().map(Reading::group).toList()
              + ": spell the name exactly, in a file or in SPRING_APPLICATION_JSON");
    }
    if (best.isEmpty() && readings.get(0).rest.startsWith("filter")) {
      // It would create a group with the wrong events.
      throw new IllegalStateException(name + " is not a filter property");
    }
    if (best.isEmpty()) {
      LOG.warn("Ignoring the unknown property {}", name);
    }
    return best.isEmpty() ? readings.get(0) : best.get(0);
  }

  private static Stream<String> components(String prefix, Class<?> type) {
    return Stream.of(type.getRecordComponents()).map(component -> prefix + component.getName());
  }

  private static String uniform(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
  }
}
