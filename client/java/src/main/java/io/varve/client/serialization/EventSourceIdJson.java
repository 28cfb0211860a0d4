package io.varve.client.serialization;

import io.varve.client.commands.EventSourceId;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.KeyDeserializer;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.std.StdScalarDeserializer;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleDeserializers;
import tools.jackson.databind.module.SimpleKeyDeserializers;

/** Maps event source ids, including subtypes, to JSON strings. */
final class EventSourceIdJson {

  private EventSourceIdJson() {}

  static final class Serializer extends ValueSerializer<EventSourceId> {
    @Override
    public void serialize(EventSourceId id, JsonGenerator json, SerializationContext context) {
      json.writeString(id.value());
    }

    /** Writes no type id, even for a subtype of a sealed type. */
    @Override
    public void serializeWithType(
        EventSourceId id, JsonGenerator json, SerializationContext context, TypeSerializer type) {
      serialize(id, json, context);
    }
  }

  static final class KeySerializer extends ValueSerializer<EventSourceId> {
    @Override
    public void serialize(EventSourceId id, JsonGenerator json, SerializationContext context) {
      json.writeName(id.value());
    }
  }

  static final class Deserializers extends SimpleDeserializers {
    private static final long serialVersionUID = 1L;

    @Override
    public @Nullable ValueDeserializer<?> findBeanDeserializer(
        JavaType type, DeserializationConfig config, BeanDescription.Supplier description) {
      return EventSourceId.class.isAssignableFrom(type.getRawClass())
          ? new Deserializer(type.getRawClass())
          : null;
    }
  }

  static final class KeyDeserializers extends SimpleKeyDeserializers {
    private static final long serialVersionUID = 1L;

    @Override
    public @Nullable KeyDeserializer findKeyDeserializer(
        JavaType type, DeserializationConfig config, BeanDescription.Supplier description) {
      Class<?> raw = type.getRawClass();
      if (!EventSourceId.class.isAssignableFrom(raw)) {
        return null;
      }
      Factory factory = Factory.of(raw);
      return new KeyDeserializer() {
        @Override
        public Object deserializeKey(String key, DeserializationContext context) {
          return factory.make(key);
        }
      };
    }
  }

  private static final class Deserializer extends StdScalarDeserializer<Object> {
    private final Factory factory;

    Deserializer(Class<?> type) {
      super(type);
      this.factory = Factory.of(type);
    }

    @Override
    public Object deserialize(JsonParser json, DeserializationContext context) {
      if (json.currentToken() != JsonToken.VALUE_STRING) {
        return context.handleUnexpectedToken(handledType(), json);
      }
      return factory.make(json.getString());
    }
  }

  /** Creates ids from strings through a constructor or a static {@code of} method. */
  private record Factory(Class<?> type, @Nullable Executable maker) {

    static Factory of(Class<?> type) {
      if (type == EventSourceId.class || type == EventSourceId.PlainEventSourceId.class) {
        return new Factory(EventSourceId.class, null);
      }
      for (Method method : type.getDeclaredMethods()) {
        if (method.getName().equals("of")
            && Modifier.isStatic(method.getModifiers())
            && type.isAssignableFrom(method.getReturnType())
            && takesOneString(method)) {
          method.setAccessible(true);
          return new Factory(type, method);
        }
      }
      for (Constructor<?> constructor : type.getDeclaredConstructors()) {
        if (takesOneString(constructor) && !Modifier.isAbstract(type.getModifiers())) {
          constructor.setAccessible(true);
          return new Factory(type, constructor);
        }
      }
      throw new IllegalArgumentException(
          type.getName()
              + " cannot be read from an event: an EventSourceId needs a constructor, or a static"
              + " of() method, that takes one String");
    }

    private static boolean takesOneString(Executable maker) {
      return maker.getParameterCount() == 1 && maker.getParameterTypes()[0] == String.class;
    }

    Object make(String value) {
      Executable by = maker;
      try {
        if (by instanceof Constructor<?> constructor) {
          return constructor.newInstance(value);
        }
        return by instanceof Method method ? method.invoke(null, value) : EventSourceId.of(value);
      } catch (InvocationTargetException refused) {
        throw new IllegalArgumentException(
            type.getName() + " rejected '" + value + "': " + refused.getCause(),
            refused.getCause());
      } catch (ReflectiveOperationException e) {
        throw new IllegalArgumentException(type.getName() + ": " + e.getMessage(), e);
      }
    }
  }
}
