package io.varve.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method that removes erased fields from the copies of an event class, or of a sealed type.
 * It gets each changed event as it is now, in the place of the erasure's notice. No method for
 * {@link io.varve.client.ErasureNotice} runs then.
 *
 * <p>In a {@link ReadModel}, it has the parameters and the transaction of an {@link On} method. For
 * a consumer group, add {@link GroupHandler}. The method may get an event again, or one that was
 * never handled, so it should only update what exists.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface OnFieldsErased {}
