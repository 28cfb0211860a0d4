package io.varve.client.serialization;

import io.varve.client.commands.EventSourceId;
import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Compares an event object with its JSON round trip. {@code equals} is unsuitable: arrays and many
 * classes lack it, and numbers in a {@code Map<String, Object>} may change type.
 */
final class RoundTripCheck {

  private final ComparedFields comparedFields;

  RoundTripCheck(JsonEventSerializer json) {
    comparedFields = new ComparedFields(json);
  }

  /** Where the two differ and how, such as {@code .lines[2].price is …}; empty if they do not. */
  Optional<String> difference(@Nullable Object written, @Nullable Object read) {
    if (written instanceof JsonNode
        || (InstanceFields.isAbsent(written) && InstanceFields.isAbsent(read))) {
      return Optional.empty();
    }
    if (written == null || read == null) {
      return written == null && read instanceof JsonNode
          ? Optional.empty()
          : differs(written, read);
    }
    if (written instanceof EventSourceId one && read instanceof EventSourceId other) {
      return difference(one.value(), other.value());
    }
    if (written instanceof Optional<?> one && read instanceof Optional<?> other) {
      return difference(one.orElse(null), other.orElse(null));
    }
    if (written instanceof Map<?, ?> one && read instanceof Map<?, ?> other) {
      return ofMaps(one, other);
    }
    if (written instanceof Collection<?> one && read instanceof Collection<?> other) {
      return read instanceof Set && one.size() == other.size()
          ? ofSets(one, other)
          : ofArrays(one.toArray(), other.toArray());
    }
    if (written instanceof Object[] one && read instanceof Object[] other) {
      return ofArrays(one, other);
    }
    if (written instanceof Enum
        || written.getClass().getClassLoader() == null
        || written.getClass().getName().startsWith("java.")) {
      return isSameValue(written, read) ? Optional.empty() : differs(written, read);
    }
    return written.getClass() == read.getClass() ? ofFields(written, read) : differs(written, read);
  }

  private static boolean isSameValue(Object written, Object read) {
    if (Objects.deepEquals(written, read)) {
      return true;
    }
    if (written instanceof Number && read instanceof Number) {
      try {
        return new BigDecimal(written.toString()).compareTo(new BigDecimal(read.toString())) == 0;
      } catch (NumberFormatException notFinite) {
        return false;
      }
    }
    return Objects.deepEquals(read, written)
        || (written.getClass() == read.getClass() && written.toString().equals(read.toString()));
  }

  private Optional<String> ofFields(Object written, Object read) {
    for (ComparedFields.Compared compared : comparedFields.of(written.getClass())) {
      Field field = compared.field();
      Object value = InstanceFields.value(field, read);
      if (!(compared.mayBeOmitted() && InstanceFields.isAbsent(value))) {
        Optional<String> found = difference(InstanceFields.value(field, written), value);
        if (found.isPresent()) {
          return Optional.of("." + field.getName() + found.get());
        }
      }
    }
    return Optional.empty();
  }

  private Optional<String> ofArrays(Object[] written, Object[] read) {
    if (written.length != read.length) {
      return Optional.of(
          " has " + written.length + " elements, and would be read with " + read.length);
    }
    for (int i = 0; i < written.length; i++) {
      Optional<String> found = difference(written[i], read[i]);
      if (found.isPresent()) {
        return Optional.of("[" + i + "]" + found.get());
      }
    }
    return Optional.empty();
  }

  private Optional<String> ofSets(Collection<?> written, Collection<?> read) {
    Set<?> equal = new HashSet<>(read);
    for (Object one : written) {
      if (!equal.contains(one)
          && read.stream().allMatch(other -> difference(one, other).isPresent())) {
        return Optional.of(" holds " + describe(one) + ", and would be read without it");
      }
    }
    return Optional.empty();
  }

  private Optional<String> ofMaps(Map<?, ?> written, Map<?, ?> read) {
    Map<Object, Object> byKey = new HashMap<>();
    read.forEach((key, value) -> byKey.put(plain(key), value));
    for (Map.Entry<?, ?> entry : written.entrySet()) {
      Object key = plain(entry.getKey());
      if (!byKey.containsKey(key)) {
        return Optional.of(" has " + describe(key) + " as a key, and would be read without it");
      }
      Optional<String> found = difference(entry.getValue(), byKey.get(key));
      if (found.isPresent()) {
        return Optional.of("[" + key + "]" + found.get());
      }
    }
    return Optional.empty();
  }

  private static Object plain(Object key) {
    return key instanceof EventSourceId id ? id.value() : key;
  }

  private static Optional<String> differs(@Nullable Object written, @Nullable Object read) {
    String remedy =
        written != null && read != null && written.getClass() != read.getClass()
            ? "; declare its exact type, or a sealed interface of its possible types"
            : "; store the field under the name that it is read by, and let no accessor change it";
    return Optional.of(
        " is " + describe(written) + ", and would be read as " + describe(read) + remedy);
  }

  private static String describe(@Nullable Object value) {
    if (value == null) {
      return "null";
    }
    String text = value.toString();
    return "the "
        + value.getClass().getSimpleName()
        + " "
        + (text.length() > 80 ? text.substring(0, 80) + "…" : text);
  }
}
