package io.varve.spring;

import io.varve.client.VarveClient;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.boot.actuate.autoconfigure.health.ConditionalOnEnabledHealthIndicator;
import org.springframework.boot.actuate.health.AbstractHealthIndicator;
import org.springframework.boot.actuate.health.Health;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;

/** Registers the health indicator for Spring Boot 3.5. */
@AutoConfiguration(after = VarveAutoConfiguration.class)
@ConditionalOnClass({HealthIndicator.class, ConditionalOnEnabledHealthIndicator.class})
@ConditionalOnSingleCandidate(VarveClient.class)
@ConditionalOnEnabledHealthIndicator("varve")
public class VarveHealthBoot3AutoConfiguration {

  @Bean
  @ConditionalOnMissingBean(name = "varveHealthIndicator")
  HealthIndicator varveHealthIndicator(
      VarveClient client, VarveProperties properties, BeanFactory beans) {
    return new Indicator(new HealthCheck(client, properties.health(), beans));
  }

  private static final class Indicator extends AbstractHealthIndicator {

    private final HealthCheck check;

    Indicator(HealthCheck check) {
      super("the Varve cluster is not responding");
      this.check = check;
    }

    @Override
    protected void doHealthCheck(Health.Builder builder) throws Exception {
      HealthCheck.Result result = check.ask();
      (result.up() ? builder.up() : builder.down()).withDetails(result.details());
    }
  }
}
