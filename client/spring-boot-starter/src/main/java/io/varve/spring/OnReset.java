package io.varve.spring;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks the method of a {@link ReadModel} that empties its tables. It takes no parameters, and runs
 * in the transaction that empties the checkpoint: at the read model's first start, for a
 * {@linkplain ReadModel#generation new generation} without an {@link OnSwitchOver}, and for {@link
 * ReadModels#reset}.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface OnReset {}
