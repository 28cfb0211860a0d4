package io.varve.spring;

import org.springframework.context.ApplicationContext;

public final class HealthText {
  private HealthText() {}

  /** Returns the health as text, because the Spring Boot versions share no health type. */
  public static String health(ApplicationContext context) {
    Object indicator = context.getBean("varveHealthIndicator");
    try {
      Object health = indicator.getClass().getMethod("health").invoke(indicator);
      return String.valueOf(health);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(indicator.getClass() + " has no health()", e);
    }
  }
}
