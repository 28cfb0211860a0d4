package io.varve.client.commands;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a component or field of an event as personal data, which {@link
 * io.varve.client.Erasures#eraseFields(io.varve.client.MarkedTypes, String, String)} sets to null.
 * The mark is not stored, so it also covers earlier events.
 *
 * <pre>{@code
 * record MoneySent(long amount, String payee, @Personal(of = "payee") Optional<String> payeeName) {}
 * }</pre>
 *
 * <p>The component must be an {@code Optional} or {@code @Nullable}, and must not feed a sum. It
 * may be in a nested record, also within a collection or map. Its {@link EventTag} is erased with
 * it. Registering or writing a class with an invalid mark throws {@link IllegalArgumentException}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
// Kotlin can annotate only the field.
@Target({ElementType.RECORD_COMPONENT, ElementType.FIELD})
public @interface Personal {

  /**
   * The Java name of the component that has the id of the person (data subject), in the same record
   * or an enclosing one. Its JSON is a string or a whole number. Empty = the event's source is the
   * id.
   */
  String of() default "";

  /**
   * Declares that a generation of an event type has no personal fields. Once one generation has a
   * mark, every other registered one needs a mark or this annotation.
   */
  @Documented
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.TYPE)
  @interface None {}
}
