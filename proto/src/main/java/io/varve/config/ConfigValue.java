package io.varve.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** An untyped configuration value and its origin. */
sealed interface ConfigValue {

  /** Where the value was set: a line, an environment variable or a flag. */
  String origin();

  /** The value's type, for error messages. */
  String kind();

  /** Whether the key was written without a value. */
  default boolean isUnset() {
    return this instanceof Scalar scalar && scalar.text().isEmpty();
  }

  record Scalar(String text, String origin) implements ConfigValue {
    @Override
    public String kind() {
      return "a value";
    }
  }

  /** A YAML mapping, in document order. */
  record Section(Map<String, ConfigValue> values, String origin) implements ConfigValue {
    public Section {
      values = new LinkedHashMap<>(values);
    }

    @Override
    public String kind() {
      return "a section";
    }
  }

  /** A YAML sequence. */
  record Items(List<ConfigValue> values, String origin) implements ConfigValue {
    public Items {
      values = List.copyOf(values);
    }

    @Override
    public String kind() {
      return "a list";
    }
  }
}
