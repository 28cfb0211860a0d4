package io.varve.spring;

import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.context.ApplicationContext;

public final class HealthText {
  private HealthText() {}

  public static String health(ApplicationContext context) {
    return String.valueOf(context.getBean("varveHealthIndicator", HealthIndicator.class).health());
  }
}
