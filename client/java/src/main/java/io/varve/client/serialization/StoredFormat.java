package io.varve.client.serialization;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.JsonFormat;
import io.varve.client.internal.json.Json;
import java.time.Month;
import java.time.Year;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.ext.beans.JavaBeansAnnotations;
import tools.jackson.databind.ext.javatime.ser.YearSerializer;
import tools.jackson.databind.ext.sql.JavaSqlDateSerializer;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedParameter;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.jdk.EnumSerializer;
import tools.jackson.databind.ser.std.ToStringSerializer;
import tools.jackson.databind.ser.std.ToStringSerializerBase;

/**
 * The JSON of stored events and snapshots is Jackson 2's. This covers the differences that Jackson
 * 3's own {@code configureForJackson2} leaves.
 */
final class StoredFormat {

  private StoredFormat() {}

  static JsonMapper.Builder mapper() {
    return Json.mapper()
        .accessorNaming(new AccessorNames())
        .disable(MapperFeature.ALLOW_VOID_VALUED_PROPERTIES)
        .changeDefaultVisibility(visible ->
            visible
                .withCreatorVisibility(Visibility.ANY)
                .withScalarConstructorVisibility(Visibility.ANY))
        .addModule(
            new SimpleModule("varve-stored-format")
                .addSerializer(Locale.class, ToStringSerializer.instance)
                .addKeySerializer(Locale.class, new TextKey())
                .addSerializer(Month.class, new AsText(Month.class, null))
                .addSerializer(Year.class, new AsText(Year.class, YearSerializer.INSTANCE))
                .addSerializer(
                    java.sql.Date.class,
                    new AsText(java.sql.Date.class, JavaSqlDateSerializer.instance))
                .setDeserializerModifier(new RequiredPrimitives()))
        .addModule(new SimpleModule("varve-months").setDeserializerModifier(new MonthsByName()));
  }

  /** Whether a deserializer is Jackson's. An application's own decides alone what it accepts. */
  static boolean isBuiltIn(ValueDeserializer<?> deserializer) {
    return deserializer instanceof DelegatingDeserializer wrapper
        ? isBuiltIn(wrapper.getDelegatee())
        : deserializer.getClass().getName().startsWith("tools.jackson.");
  }

  /** Before 3.3, Jackson reads {@code @ConstructorProperties} only with all parameter names. */
  static final class ConstructorNames extends NopAnnotationIntrospector {
    private static final long serialVersionUID = 1L;

    @Override
    public @Nullable String findImplicitPropertyName(
        MapperConfig<?> config, AnnotatedMember member) {
      JavaBeansAnnotations beans = JavaBeansAnnotations.instance();
      PropertyName name =
          beans != null && member instanceof AnnotatedParameter parameter
              ? beans.findConstructorName(parameter)
              : null;
      return name == null ? null : name.getSimpleName();
    }
  }

  private static final class TextKey extends ValueSerializer<Object> {
    @Override
    public void serialize(Object key, JsonGenerator json, SerializationContext context) {
      json.writeName(key.toString());
    }
  }

  /** Writes a value's {@code toString}, unless its property asks for another format. */
  private static final class AsText extends ToStringSerializerBase {
    /** Null for an enum. */
    private final @Nullable ValueSerializer<?> formatting;

    AsText(Class<?> type, @Nullable ValueSerializer<?> formatting) {
      super(type);
      this.formatting = formatting;
    }

    @Override
    public String valueToString(Object value) {
      return value.toString();
    }

    @Override
    public ValueSerializer<?> createContextual(
        SerializationContext context, BeanProperty property) {
      JsonFormat.Value format = findFormatOverrides(context, property, handledType());
      if (formatting == null) {
        BeanDescription constants =
            context.introspectBeanDescription(context.constructType(handledType()));
        return EnumSerializer.construct(handledType(), context.getConfig(), constants, format);
      }
      return format.hasPattern() || format.hasShape() || format.hasTimeZone() || format.hasLocale()
          ? formatting.createContextual(context, property)
          : this;
    }
  }

  /** Treats a missing primitive like null, which is an error. Jackson 3.2 would take it for 0. */
  private static final class RequiredPrimitives extends ValueDeserializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public ValueDeserializer<?> modifyDeserializer(
        DeserializationConfig config,
        BeanDescription.Supplier description,
        ValueDeserializer<?> standard) {
      return description.getBeanClass().isPrimitive() && isBuiltIn(standard)
          ? new Required(standard)
          : standard;
    }
  }

  /** A month is stored as an enum, whatever pattern its property has. */
  private static final class MonthsByName extends ValueDeserializerModifier {
    private static final long serialVersionUID = 1L;

    @Override
    public ValueDeserializer<?> modifyEnumDeserializer(
        DeserializationConfig config,
        JavaType type,
        BeanDescription.Supplier description,
        ValueDeserializer<?> standard) {
      return type.hasRawClass(Month.class) && isBuiltIn(standard)
          ? new WithoutPattern(standard)
          : standard;
    }
  }

  private static final class WithoutPattern extends DelegatingDeserializer {
    WithoutPattern(ValueDeserializer<?> standard) {
      super(standard);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> standard) {
      return new WithoutPattern(standard);
    }

    @Override
    public ValueDeserializer<?> createContextual(
        DeserializationContext context, BeanProperty property) {
      return findFormatOverrides(context, property, Month.class).hasPattern()
          ? this
          : super.createContextual(context, property);
    }
  }

  private static final class Required extends DelegatingDeserializer {
    Required(ValueDeserializer<?> standard) {
      super(standard);
    }

    @Override
    protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> standard) {
      return new Required(standard);
    }

    @Override
    public Object getAbsentValue(DeserializationContext context) {
      return getNullValue(context);
    }
  }
}
