package io.varve.client.commands;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Tags an event with {@code name:value} for a component of its record or a field of its class,
 * whenever an {@link io.varve.client.serialization.EventCodec} encodes it.
 *
 * <p>The value is a {@link String}, {@link java.util.UUID}, whole number, enum constant or {@link
 * EventSourceId}, or an {@code Optional} or collection of these. A collection gives a tag for each
 * element, and an absent value gives none. Encoding any other value fails with {@link
 * io.varve.client.serialization.EventSerializationException}. Nested records are not searched.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
// Kotlin can annotate only the field.
@Target({ElementType.RECORD_COMPONENT, ElementType.FIELD})
public @interface EventTag {

  /** The text before the colon. Empty = the component's name. */
  String value() default "";
}
