package io.varve.config;

import io.varve.config.ConfigValue.Items;
import io.varve.config.ConfigValue.Scalar;
import io.varve.config.ConfigValue.Section;
import io.varve.text.NotTextException;
import io.varve.text.SavedText;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Typed access to one section of a configuration. {@link #close()} rejects keys that were never
 * read. Every error names the key's full path and where it was set.
 */
public final class ConfigSection implements AutoCloseable {

  private final String path;
  private final Section section;
  private final Consumer<ConfigKey> asked;
  private final TreeSet<String> known = new TreeSet<>();

  private ConfigSection(String path, Section section, Consumer<ConfigKey> asked) {
    this.path = path;
    this.section = section;
    this.asked = asked;
  }

  /**
   * Parses a YAML document and applies the overrides.
   *
   * @param file the prefix for error locations, such as {@code "node.yaml: "}; may be empty
   * @throws ConfigException if the document is malformed or not a mapping
   */
  public static ConfigSection ofYaml(String yaml, String file, Overrides overrides) {
    return new ConfigSection("", overrides.over(YamlReader.read(yaml, file)), key -> {});
  }

  /**
   * Reads a YAML file (UTF-8, or UTF-16 with a byte-order mark) and applies the overrides.
   *
   * @throws ConfigException if the file is unreadable, malformed or not a mapping
   */
  public static ConfigSection ofFile(Path file, Overrides overrides) {
    try {
      return ofYaml(SavedText.read(file), file + ": ", overrides);
    } catch (NotTextException e) {
      throw new ConfigException(file + ": " + e.getMessage(), e);
    } catch (IOException e) {
      throw new ConfigException("cannot read " + file + ": " + e, e);
    }
  }

  /**
   * Parses a YAML document, and reports which keys are read from it.
   *
   * @param asked receives every key except those inside list items
   */
  public static ConfigSection recorded(String yaml, Consumer<ConfigKey> asked) {
    return new ConfigSection("", YamlReader.read(yaml, ""), asked);
  }

  /** Reads a required string. */
  public String text(String key) {
    asked(key, "text", "", "");
    Scalar scalar = scalar(key);
    if (scalar == null || scalar.text().isEmpty()) {
      throw required(key, scalar);
    }
    return scalar.text();
  }

  /** Reads a string with a default. */
  public String text(String key, String otherwise) {
    asked(key, "text", otherwise, "");
    Scalar scalar = scalar(key);
    return scalar == null || scalar.text().isEmpty() ? otherwise : scalar.text();
  }

  /** Reads a boolean, in any of the spellings of YAML 1.2. */
  public boolean flag(String key, boolean otherwise) {
    return switch (text(key, Boolean.toString(otherwise))) {
      case "true", "True", "TRUE" -> true;
      case "false", "False", "FALSE" -> false;
      default -> throw refused(key, "must be true or false");
    };
  }

  /** Reads a comma-separated list, trimming items and dropping empty ones. */
  public List<String> texts(String key, List<String> otherwise) {
    return split(text(key, String.join(",", otherwise)));
  }

  /** Reads a required comma-separated list. */
  public List<String> texts(String key) {
    return split(text(key));
  }

  private static List<String> split(String list) {
    return Stream.of(list.split(",")).map(String::strip).filter(one -> !one.isEmpty()).toList();
  }

  /** Reads an integer with a default and inclusive bounds. */
  public long number(String key, long otherwise, long min, long max) {
    asked(key, "number", Long.toString(otherwise), min + " to " + max);
    Scalar scalar = scalar(key);
    if (scalar == null) {
      return otherwise;
    }
    try {
      return checked(key, scalar, Long.parseLong(scalar.text().replace("_", "")), min, max);
    } catch (NumberFormatException e) {
      throw wrong(key, scalar, "a whole number from " + min + " to " + max);
    }
  }

  public int number(String key, int otherwise, int min, int max) {
    return (int) number(key, (long) otherwise, min, max);
  }

  /** Reads a size, such as 65536, 64KiB or 4MiB. */
  public long bytes(String key, long otherwise, long min, long max) {
    return bytes(key, otherwise, ByteSize.text(otherwise), min, max);
  }

  /** Reads a size whose default varies; {@code otherwiseText} documents that default. */
  public long bytes(String key, long otherwise, String otherwiseText, long min, long max) {
    return optionalBytes(key, otherwiseText, min, max).orElse(otherwise);
  }

  /** Reads a size that may be absent; {@code otherwiseText} documents what applies then. */
  public OptionalLong optionalBytes(String key, String otherwiseText, long min, long max) {
    String range = ByteSize.text(min) + " to " + ByteSize.text(max);
    asked(key, "bytes", otherwiseText, range);
    Scalar scalar = scalar(key);
    if (scalar == null) {
      return OptionalLong.empty();
    }
    long value =
        ByteSize.parse(scalar.text())
            .orElseThrow(
                () -> wrong(key, scalar, "a number of bytes, such as 65536, 64KiB or 4MiB"));
    if (value < min || value > max) {
      throw wrong(key, scalar, "from " + range);
    }
    return OptionalLong.of(value);
  }

  public int bytes(String key, int otherwise, int min, int max) {
    return (int) bytes(key, (long) otherwise, min, max);
  }

  /** Reads a duration, such as 500ms or 1h. */
  public Duration duration(String key, Duration otherwise, Duration min, Duration max) {
    String range = DurationText.format(min) + " to " + DurationText.format(max);
    asked(key, "duration", DurationText.format(otherwise), range);
    Scalar scalar = scalar(key);
    if (scalar == null) {
      return otherwise;
    }
    Duration value =
        DurationText.parse(scalar.text())
            .orElseThrow(() -> wrong(key, scalar, DurationText.SYNTAX));
    if (value.compareTo(min) < 0 || value.compareTo(max) > 0) {
      throw wrong(key, scalar, "from " + range);
    }
    return value;
  }

  /** Reads a nested section; empty if absent. */
  public ConfigSection section(String key) {
    ConfigValue value = value(key);
    if (value == null || value.isUnset()) {
      return new ConfigSection(at(key), new Section(Map.of(), section.origin()), asked);
    }
    if (value instanceof Section inner) {
      return new ConfigSection(at(key), inner, asked);
    }
    throw new ConfigException(
        value.origin() + ": '" + at(key) + "' must be a section, not " + value.kind());
  }

  /** Reads a required list of sections. */
  public List<ConfigSection> sections(String key) {
    asked(key, "list", "", "");
    ConfigValue value = value(key);
    if (value == null || value.isUnset()) {
      throw required(key, value);
    }
    if (!(value instanceof Items items)) {
      throw new ConfigException(
          value.origin() + ": '" + at(key) + "' must be a list, not " + value.kind());
    }
    List<ConfigSection> sections = new ArrayList<>();
    for (ConfigValue item : items.values()) {
      String itemPath = at(key) + "[" + sections.size() + "]";
      if (!(item instanceof Section inner)) {
        throw new ConfigException(
            item.origin() + ": '" + itemPath + "' must be a section, not " + item.kind());
      }
      sections.add(new ConfigSection(itemPath, inner, ofItem -> {}));
    }
    return sections;
  }

  /** Reads a list of sections; empty if absent. */
  public List<ConfigSection> sectionsOrNone(String key) {
    ConfigValue value = section.values().get(key);
    if (value == null || value.isUnset()) {
      known.add(key);
      return List.of();
    }
    return sections(key);
  }

  /** Creates the exception for a value that fails the caller's own validation. */
  public ConfigException refused(String key, String reason) {
    ConfigValue value = section.values().get(key);
    String origin = value == null ? section.origin() : value.origin();
    return new ConfigException(origin + ": '" + at(key) + "': " + reason);
  }

  /** Calls {@code maker}, and reports an illegal argument or I/O error as an error of the key. */
  public <T> T taken(String key, Supplier<T> maker) {
    try {
      return maker.get();
    } catch (IllegalArgumentException | UncheckedIOException e) {
      throw refused(key, e.getMessage());
    }
  }

  /**
   * Checks for unknown keys.
   *
   * @throws ConfigException if a key was never read
   */
  @Override
  public void close() {
    for (Map.Entry<String, ConfigValue> entry : section.values().entrySet()) {
      if (!known.contains(entry.getKey())) {
        throw new ConfigException(
            entry.getValue().origin()
                + ": unknown key '"
                + at(entry.getKey())
                + "'; "
                + NameSuggestions.to(entry.getKey(), known)
                    .map(near -> "did you mean '" + near + "'? ")
                    .orElse("")
                + "Valid keys: "
                + String.join(", ", known));
      }
    }
  }

  private void asked(String key, String kind, String otherwise, String range) {
    asked.accept(new ConfigKey(at(key), kind, otherwise, range));
  }

  private ConfigException required(String key, @Nullable ConfigValue value) {
    Set<String> others = new TreeSet<>(section.values().keySet());
    others.removeAll(known);
    Optional<String> meant = value == null ? NameSuggestions.to(key, others) : Optional.empty();
    if (meant.isPresent()) {
      return new ConfigException(
          section.values().get(meant.get()).origin()
              + ": unknown key '"
              + at(meant.get())
              + "'; did you mean '"
              + key
              + "'? That key is required");
    }
    String variable = new ConfigKey(at(key), "", "", "").variable();
    String elsewhere =
        path.indexOf('[') >= 0 ? "" : "; set it there, or with " + variable + " or --set";
    return new ConfigException(
        (value == null ? section.origin() : value.origin())
            + ": '"
            + at(key)
            + "' is required"
            + elsewhere);
  }

  private @Nullable ConfigValue value(String key) {
    known.add(key);
    return section.values().get(key);
  }

  private @Nullable Scalar scalar(String key) {
    ConfigValue value = value(key);
    if (value == null || value instanceof Scalar) {
      return (Scalar) value;
    }
    throw new ConfigException(
        value.origin() + ": '" + at(key) + "' must be a value, not " + value.kind());
  }

  private long checked(String key, Scalar scalar, long value, long min, long max) {
    if (value < min || value > max) {
      throw wrong(key, scalar, "from " + min + " to " + max);
    }
    return value;
  }

  private ConfigException wrong(String key, Scalar scalar, String expected) {
    return new ConfigException(
        scalar.origin()
            + ": '"
            + at(key)
            + "' must be "
            + expected
            + ", not '"
            + scalar.text()
            + "'");
  }

  private String at(String key) {
    return path.isEmpty() ? key : path + "." + key;
  }
}
