package io.varve.testkit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Injects {@link io.varve.client.VarveClient}, {@link EmbeddedVarve} and {@link Specification}
 * parameters into a test class and its {@code @Nested} classes; see {@link VarveExtension}.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(VarveExtension.class)
public @interface VarveTest {

  /**
   * Whether every test gets its own empty log. A test that takes the {@link EmbeddedVarve} then
   * gets its own node, which costs about 0.2 s. By default the tests of a class share one log, so
   * each should use distinct event sources.
   */
  boolean freshLogPerTest() default false;
}
