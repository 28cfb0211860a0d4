package io.varve.client.serialization;

import io.varve.client.Event;
import io.varve.client.internal.text.Printable;
import io.varve.client.internal.text.WarningPerClass;
import java.lang.reflect.Field;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.slf4j.LoggerFactory;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.DeserializationProblemHandler;
import tools.jackson.databind.exc.MismatchedInputException;

/**
 * Rejects an unknown property if ignoring it would lose data: it is a different spelling of a known
 * one, or none of the record's components was found. It warns of any other in an event that is
 * newer than this process, since a newer release may rely on it.
 */
final class UnknownPropertyCheck extends DeserializationProblemHandler {
  /** The key of a reader's attribute, whose value is the new event that it reads. */
  static final Object NEW_EVENT = new Object();

  private static final WarningPerClass DROPPED =
      new WarningPerClass(
          LoggerFactory.getLogger(EventCodec.class),
          "{} has no component for the property '{}' of the new {} at position {}, so this process handles the event without it. If a handler needs the property, deploy it like a new type, and rebuild what this process has written. Otherwise name it in @JsonIgnoreProperties");

  @Override
  public boolean handleUnknownProperty(
      DeserializationContext context,
      JsonParser json,
      ValueDeserializer<?> deserializer,
      Object value,
      String property) {
    Class<?> type = deserializer.handledType();
    Collection<Object> known =
        Objects.requireNonNullElse(deserializer.getKnownPropertyNames(), List.of());
    String letters = letters(property);
    for (Object name : known) {
      if (letters(name.toString()).equals(letters)) {
        throw MismatchedInputException.from(
            json,
            type,
            "the property '"
                + property
                + "' is spelled '"
                + name
                + "' in "
                + type.getName()
                + ": annotate it with @JsonAlias(\""
                + property
                + "\"), or use a mapper with the writer's naming strategy");
      }
    }
    if (value instanceof Record && isAllNull(value)) {
      throw MismatchedInputException.from(
          json,
          type,
          "none of "
              + known
              + " of "
              + type.getName()
              + " has a value, but the unknown property '"
              + property
              + "' does: the payload may have a different structure");
    }
    if (context.getAttribute(NEW_EVENT) instanceof Event event
        && !json.hasToken(JsonToken.VALUE_NULL)) {
      DROPPED.warn(type, Printable.line(property), Printable.line(event.type()), event.position());
    }
    return false;
  }

  private static String letters(String name) {
    return name.replace("_", "").replace("-", "").replace(" ", "").toLowerCase(Locale.ROOT);
  }

  /** A record of nothing but Optionals may well be empty. */
  private static boolean isAllNull(Object record) {
    boolean any = false;
    for (Field field : InstanceFields.of(record.getClass())) {
      Object value = InstanceFields.value(field, record);
      if (!InstanceFields.isAbsent(value)) {
        return false;
      }
      any |= value == null;
    }
    return any;
  }
}
