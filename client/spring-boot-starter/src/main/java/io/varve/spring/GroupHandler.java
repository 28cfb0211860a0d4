package io.varve.spring;

import io.varve.client.ErasureNotice;
import io.varve.client.groups.Delivered;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Makes a bean's method a handler of a consumer group. All handlers of one group share one
 * consumer, which runs while the application does; {@code varve.groups.NAME} has its settings.
 *
 * <p>The method takes an event's class, or {@link ErasureNotice}, and may take {@link Delivered}
 * after it. One that takes only {@link Delivered} gets all events without another handler. It
 * returns nothing: returning acknowledges the event, throwing refuses it.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface GroupHandler {
  /** The group's name. */
  String value();
}
