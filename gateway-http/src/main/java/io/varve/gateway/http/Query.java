package io.varve.gateway.http;

import io.varve.client.Filter;
import io.varve.client.ReadConsistency;
import io.varve.client.internal.json.FilterJson;
import io.varve.client.internal.json.JsonSyntaxException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * A strictly parsed query string. Unknown and duplicate parameters are rejected, so that a typo
 * cannot silently widen a request. {@code +} decodes to a space, as in {@code URLSearchParams}.
 * Immutable.
 */
public final class Query {

  /** A stream can have three for each of its 1,024 sources. */
  private static final int MAX_PARAMETERS = 4_096;

  private final Map<String, List<String>> values;

  private Query(Map<String, List<String>> values) {
    this.values = values;
  }

  /**
   * Parses a query.
   *
   * @param path the raw request target
   * @param known the accepted parameters
   * @param repeatable the parameters that may be repeated
   * @throws ProblemException naming the invalid parameter
   */
  public static Query of(String path, Set<String> known, Set<String> repeatable) {
    int mark = path.indexOf('?');
    Map<String, List<String>> values = new LinkedHashMap<>();
    if (mark < 0 || mark == path.length() - 1) {
      return new Query(values);
    }
    int count = 0;
    for (String pair : path.substring(mark + 1).split("&", -1)) {
      if (pair.isEmpty()) {
        continue;
      }
      if (++count > MAX_PARAMETERS) {
        throw ProblemException.invalid(
            "query", "too many query parameters (limit " + MAX_PARAMETERS + ")");
      }
      int equals = pair.indexOf('=');
      String name = decode(equals < 0 ? pair : pair.substring(0, equals), "query");
      if (!known.contains(name)) {
        throw ProblemException.invalid(
            name,
            "unknown query parameter '"
                + name
                + "'"
                + (known.isEmpty()
                    ? ""
                    : "; expected one of " + String.join(", ", new TreeSet<>(known))));
      }
      if (equals < 0) {
        throw ProblemException.invalid(name, "query parameter '" + name + "' has no value");
      }
      List<String> same = values.computeIfAbsent(name, key -> new ArrayList<>());
      if (!same.isEmpty() && !repeatable.contains(name)) {
        throw ProblemException.invalid(name, "duplicate query parameter '" + name + "'");
      }
      same.add(decode(pair.substring(equals + 1), name));
    }
    return new Query(values);
  }

  public Optional<String> text(String name) {
    return Optional.ofNullable(values.get(name)).map(all -> all.get(0));
  }

  /** Returns a required, non-empty parameter. */
  public String required(String name) {
    String value =
        text(name)
            .orElseThrow(
                () -> ProblemException.invalid(name, "query parameter '" + name + "' is required"));
    if (value.isEmpty()) {
      throw ProblemException.invalid(name, "query parameter '" + name + "' is empty");
    }
    return value;
  }

  /** Returns an optional parameter, rejecting an empty value. */
  public Optional<String> name(String name) {
    return text(name).isPresent() ? Optional.of(required(name)) : Optional.empty();
  }

  /** Every value of a parameter that may be repeated. */
  public List<String> all(String name) {
    return List.copyOf(values.getOrDefault(name, List.of()));
  }

  public boolean has(String name) {
    return values.containsKey(name);
  }

  /** Rejects a query that has both parameters. */
  public void exclude(String one, String other) {
    if (has(one) && has(other)) {
      throw ProblemException.invalid(
          other, "'" + one + "' and '" + other + "' are mutually exclusive");
    }
  }

  /** A whole number within bounds. */
  public OptionalLong number(String name, long min, long max) {
    Optional<String> text = text(name);
    return text.isEmpty()
        ? OptionalLong.empty()
        : OptionalLong.of(number(name, text.get(), min, max));
  }

  /** A position: 0 to 2^63−1. */
  public OptionalLong position(String name) {
    return number(name, 0, Long.MAX_VALUE);
  }

  public Optional<UUID> uuid(String name) {
    return text(name).map(text -> uuid(name, text));
  }

  /** Returns a parameter that must be one of {@code words}, or {@code preset} if absent. */
  public String word(String name, String preset, String... words) {
    String word = text(name).orElse(preset);
    if (!List.of(words).contains(word)) {
      throw ProblemException.invalid(
          name,
          "query parameter '"
              + name
              + "' must be one of "
              + String.join(", ", words)
              + ", not '"
              + word
              + "'");
    }
    return word;
  }

  /** Returns a boolean parameter, or false if absent. */
  public boolean flag(String name) {
    return word(name, "false", "true", "false").equals("true");
  }

  /** A filter, as JSON. */
  public Optional<Filter> filter(String name) {
    return text(name).map(json -> filter(name, json));
  }

  /** Combines {@code filter} and {@code prefix}. Rejects {@code prefix} with {@code source}. */
  public Optional<Filter> filterAndPrefix() {
    Optional<Filter> filter = filter("filter");
    Optional<String> prefix = name("prefix");
    if (prefix.isEmpty()) {
      return filter;
    }
    exclude("source", "prefix");
    try {
      return Optional.of(filter.orElseGet(Filter::anyEvent).under(prefix.get()));
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid("prefix", String.valueOf(e.getMessage()));
    }
  }

  private static Filter filter(String name, String json) {
    try {
      return FilterJson.readFilter(json);
    } catch (JsonSyntaxException e) {
      throw ProblemException.invalid(name, String.valueOf(e.getMessage()));
    }
  }

  /** How fresh a read must be: {@code consistency} and {@code atLeast}. */
  public ReadConsistency consistency(boolean localByDefault) {
    String word =
        word("consistency", localByDefault ? "local" : "linearizable", "local", "linearizable");
    return new ReadConsistency(word.equals("local"), position("atLeast").orElse(0));
  }

  /**
   * Parses an integer within inclusive bounds.
   *
   * @param field the field name for errors
   */
  public static long number(String field, String text, long min, long max) {
    if (text.length() <= 19 && text.matches("0|[1-9][0-9]*")) {
      try {
        long number = Long.parseLong(text);
        if (number >= min && number <= max) {
          return number;
        }
      } catch (NumberFormatException e) {
        // Nineteen digits can overflow a long; reported below as out of range.
      }
    }
    throw ProblemException.invalid(
        field,
        "'"
            + field
            + "' must be a whole number from "
            + min
            + " to "
            + (max == Long.MAX_VALUE ? "2^63-1" : max)
            + ", not '"
            + shortened(text)
            + "'");
  }

  /**
   * Parses a hyphenated UUID.
   *
   * @param field the field name for errors
   */
  public static UUID uuid(String field, String text) {
    if (!text.matches(
        "[0-9a-fA-F]{8}-[0-9a-fA-F]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{12}")) {
      throw ProblemException.invalid(
          field,
          "'"
              + field
              + "' must be a UUID such as 3f2504e0-4f89-41d3-9a0c-0305e82c3301, not '"
              + shortened(text)
              + "'");
    }
    return UUID.fromString(text);
  }

  /** Truncates caller input for use in an error message. */
  public static String shortened(String text) {
    return text.length() <= 80 ? text : text.substring(0, 80) + "…";
  }

  private static String decode(String text, String field) {
    if (text.indexOf('%') < 0 && text.chars().allMatch(c -> c < 0x80)) {
      return text.replace('+', ' ');
    }
    byte[] raw = text.getBytes(StandardCharsets.UTF_8);
    ByteBuffer bytes = ByteBuffer.allocate(raw.length);
    for (int i = 0; i < raw.length; i++) {
      if (raw[i] == '+') {
        bytes.put((byte) ' ');
      } else if (raw[i] != '%') {
        bytes.put(raw[i]);
      } else {
        int high = i + 2 < raw.length ? Character.digit(raw[i + 1], 16) : -1;
        int low = i + 2 < raw.length ? Character.digit(raw[i + 2], 16) : -1;
        if (high < 0 || low < 0) {
          throw ProblemException.invalid(
              field, "'" + field + "' has a '%' that is not followed by two hexadecimal digits");
        }
        bytes.put((byte) (high << 4 | low));
        i += 2;
      }
    }
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(bytes.flip()).toString();
    } catch (CharacterCodingException e) {
      throw ProblemException.invalid(field, "'" + field + "' is not UTF-8");
    }
  }
}
