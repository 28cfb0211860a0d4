package io.varve.client.serialization;

import io.varve.client.internal.util.EventClasses;
import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Month;
import java.time.Year;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Calendar;
import java.util.Date;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.exc.MismatchedInputException;
import tools.jackson.databind.type.ArrayType;

/**
 * Makes Jackson reject lossy scalar coercions: a fraction to an integer, more digits than a float
 * holds, a number to a time, an empty string to null.
 */
final class ExactValues extends ValueDeserializerModifier {
  private static final long serialVersionUID = 1L;

  @Override
  public ValueDeserializer<?> modifyDeserializer(
      DeserializationConfig config,
      BeanDescription.Supplier description,
      ValueDeserializer<?> standard) {
    Class<?> type = description.getBeanClass();
    Class<?> boxed = EventClasses.boxed(type);
    boolean scalar =
        (boxed.getName().startsWith("java.") && Number.class.isAssignableFrom(boxed))
            || boxed == Boolean.class
            || boxed == Character.class
            || boxed == UUID.class
            || isTime(boxed);
    return scalar && StoredFormat.isBuiltIn(standard) ? new Scalar(standard, boxed) : standard;
  }

  @Override
  public ValueDeserializer<?> modifyEnumDeserializer(
      DeserializationConfig config,
      JavaType type,
      BeanDescription.Supplier description,
      ValueDeserializer<?> standard) {
    // Jackson reads it as a time, and so takes numbers whatever FAIL_ON_NUMBERS_FOR_ENUMS says.
    return type.hasRawClass(Month.class) && StoredFormat.isBuiltIn(standard)
        ? new Scalar(standard, Month.class)
        : standard;
  }

  /** Jackson reads the elements of primitive arrays without their deserializers. */
  @Override
  public ValueDeserializer<?> modifyArrayDeserializer(
      DeserializationConfig config,
      ArrayType type,
      BeanDescription.Supplier description,
      ValueDeserializer<?> standard) {
    Class<?> element = type.getContentType().getRawClass();
    return element.isPrimitive() && element != char.class && StoredFormat.isBuiltIn(standard)
        ? new Primitives(standard, element)
        : standard;
  }

  private static boolean isTime(Class<?> type) {
    return (type.getPackageName().equals("java.time")
            && type != Year.class
            && !ZoneId.class.isAssignableFrom(type))
        || Date.class.isAssignableFrom(type)
        || Calendar.class.isAssignableFrom(type);
  }

  private static final class Scalar extends DelegatingDeserializer {

    private static final Set<Class<?>> WHOLE =
        Set.of(Byte.class, Short.class, Integer.class, Long.class, BigInteger.class);

    private static final Pattern DIGITS = Pattern.compile("\\s*[-+]?[\\d.]+\\s*");

    private final Class<?> type;

    Scalar(ValueDeserializer<?> standard, Class<?> type) {
      super(standard);
      this.type = type;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> standard) {
      return new Scalar(standard, type);
    }

    @Override
    public Object deserialize(JsonParser json, DeserializationContext context) {
      if (!json.currentToken().isScalarValue()) {
        return super.deserialize(json, context);
      }
      String text = json.getString();
      boolean number = json.currentToken().isNumeric();
      if (isTime(type) && (number || DIGITS.matcher(text).matches())) {
        throw refuse(json, text, "it could be seconds or milliseconds; write ISO 8601 text");
      }
      if (number && (type == Character.class || (type == Boolean.class && !text.matches("[01]")))) {
        throw refuse(json, text, "it is a number");
      }
      if (number && WHOLE.contains(type)) {
        return whole(json, text);
      }
      Object value = super.deserialize(json, context);
      if (value == null) {
        throw refuse(json, text, "it is not a valid value; write null for a missing value");
      }
      if ((type == Double.class || type == Float.class || type == Byte.class)
          && !hasEveryDigit((Number) value, text)) {
        throw refuse(json, text, "it would become " + value + "; use a BigDecimal");
      }
      return value;
    }

    /** Also accepts 12.0 and 1e3, since many languages write integers that way. */
    private Number whole(JsonParser json, String text) {
      BigDecimal exact = new BigDecimal(text);
      try {
        if (type == Long.class) {
          return exact.longValueExact();
        }
        if (type == Integer.class) {
          return exact.intValueExact();
        }
        if (type == Short.class) {
          return exact.shortValueExact();
        }
        if (type == Byte.class) {
          return exact.byteValueExact();
        }
        json.streamReadConstraints().validateBigIntegerScale(exact.scale());
        return exact.toBigIntegerExact();
      } catch (ArithmeticException changed) {
        throw refuse(json, text, "it has a fraction, or is out of range");
      }
    }

    /** Whether the value is off by less than one unit of the last digit that was written. */
    private static boolean hasEveryDigit(Number value, String text) {
      BigDecimal written;
      try {
        written = new BigDecimal(text.strip()).stripTrailingZeros();
      } catch (NumberFormatException named) {
        return true; // NaN, Infinity
      }
      double read = value.doubleValue();
      if (read == 0 || Double.isInfinite(read)) {
        return written.signum() == 0;
      }
      return new BigDecimal(read).subtract(written).abs().compareTo(written.ulp()) < 0;
    }

    private MismatchedInputException refuse(JsonParser json, String text, String why) {
      return MismatchedInputException.from(
          json, type, "'" + text + "' cannot be read as " + type.getSimpleName() + ": " + why);
    }
  }

  private static final class Primitives extends DelegatingDeserializer {

    private final Class<?> element;

    Primitives(ValueDeserializer<?> standard, Class<?> element) {
      super(standard);
      this.element = element;
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> standard) {
      return new Primitives(standard, element);
    }

    @Override
    public Object deserialize(JsonParser json, DeserializationContext context) {
      if (!json.isExpectedStartArrayToken()) {
        return super.deserialize(json, context);
      }
      ValueDeserializer<Object> reader =
          context.findRootValueDeserializer(context.constructType(element));
      List<Object> values = new ArrayList<>();
      while (json.nextToken() != JsonToken.END_ARRAY) {
        values.add(
            json.hasToken(JsonToken.VALUE_NULL)
                ? reader.getNullValue(context)
                : reader.deserialize(json, context));
      }
      Object array = Array.newInstance(element, values.size());
      for (int i = 0; i < values.size(); i++) {
        Array.set(array, i, values.get(i));
      }
      return array;
    }
  }
}
