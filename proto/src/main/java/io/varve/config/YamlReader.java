package io.varve.config;

import io.varve.config.ConfigValue.Items;
import io.varve.config.ConfigValue.Scalar;
import io.varve.config.ConfigValue.Section;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.nodes.Tag;
import org.snakeyaml.engine.v2.resolver.ScalarResolver;
import org.snakeyaml.engine.v2.schema.FailsafeSchema;
import org.snakeyaml.engine.v2.schema.Schema;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.dataformat.yaml.YAMLFactory;

/** Parses YAML, and records the origin of every value. */
final class YamlReader {

  private static final char NO_BREAK_SPACE = '\u00a0';

  private static final Set<String> NULLS = Set.of("~", "null", "Null", "NULL");

  /** Every other scalar stays text, which each setting parses itself. */
  private static final Schema TEXT_OR_NULL =
      new FailsafeSchema() {
        @Override
        public ScalarResolver getScalarResolver() {
          return (text, plain) -> plain && NULLS.contains(text) ? Tag.NULL : Tag.STR;
        }
      };

  /** This class reports duplicate keys itself, with their lines. */
  private static final YAMLFactory YAML =
      YAMLFactory.builder()
          .loadSettings(
              LoadSettings.builder().setSchema(TEXT_OR_NULL).setAllowDuplicateKeys(true).build())
          .build();

  private final JsonParser parser;
  private final Supplier<String> origin;

  private YamlReader(JsonParser parser, Supplier<String> origin) {
    this.parser = parser;
    this.origin = origin;
  }

  /**
   * Parses a document. Each value's origin is its line.
   *
   * @param file the prefix for origins, such as {@code "node.yaml: "}; may be empty
   * @throws ConfigException unless the document is a single mapping
   */
  static Section read(String yaml, String file) {
    try (JsonParser parser = YAML.createParser(ObjectReadContext.empty(), yaml)) {
      Supplier<String> line = () -> file + "line " + parser.currentTokenLocation().getLineNr();
      if (parser.nextToken() == null) {
        return new Section(Map.of(), file + "line 1");
      }
      ConfigValue value = new YamlReader(parser, line).value();
      if (!(value instanceof Section section)) {
        String cause =
            yaml.indexOf(NO_BREAK_SPACE) < 0
                ? ""
                : "; the file has a no-break space, which is not whitespace in YAML: use a plain"
                    + " space";
        throw new ConfigException(
            value.origin() + ": expected keys, found " + value.kind() + cause);
      }
      if (parser.nextToken() != null) {
        throw new ConfigException(
            line.get() + ": found a second YAML document; only one is allowed");
      }
      return section;
    } catch (JacksonException e) {
      throw notYaml(file, e);
    }
  }

  /**
   * Parses the value of an environment variable or flag.
   *
   * @param origin the variable or flag; also the origin of nested values
   * @throws ConfigException if the value is not YAML
   */
  static ConfigValue value(String yaml, String origin) {
    try (JsonParser parser = YAML.createParser(ObjectReadContext.empty(), yaml)) {
      if (parser.nextToken() == null) {
        return new Scalar("", origin);
      }
      return new YamlReader(parser, () -> origin).value();
    } catch (JacksonException e) {
      throw notYaml(origin + ": ", e);
    }
  }

  private static ConfigException notYaml(String where, JacksonException e) {
    // The message has the error's line; the parser's location is that of the last valid token.
    String message = e.getOriginalMessage().strip().replaceAll("\\s+", " ");
    return new ConfigException(where + "invalid YAML: " + message, e);
  }

  private ConfigValue value() {
    String here = origin.get();
    JsonToken token = parser.currentToken();
    if (token == JsonToken.START_OBJECT) {
      return section(here);
    }
    if (token == JsonToken.START_ARRAY) {
      return items(here);
    }
    return new Scalar(token == JsonToken.VALUE_NULL ? "" : parser.getString(), here);
  }

  private Section section(String here) {
    Map<String, ConfigValue> values = new LinkedHashMap<>();
    while (parser.nextToken() != JsonToken.END_OBJECT) {
      String key = parser.currentName();
      String keyOrigin = origin.get();
      parser.nextToken();
      if (values.putIfAbsent(key, value()) != null) {
        throw new ConfigException(keyOrigin + ": '" + key + "' is set twice");
      }
    }
    return new Section(values, here);
  }

  private Items items(String here) {
    List<ConfigValue> values = new ArrayList<>();
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      values.add(value());
    }
    return new Items(values, here);
  }
}
