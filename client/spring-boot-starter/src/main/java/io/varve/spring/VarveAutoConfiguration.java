package io.varve.spring;

import io.opentelemetry.api.OpenTelemetry;
import io.varve.client.VarveClient;
import io.varve.client.tracing.OpenTelemetryTracing;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.core.Ordered;
import org.springframework.core.annotation.Order;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Creates the application's client from its properties and connects it at startup. */
@AutoConfiguration
@EnableConfigurationProperties(VarveProperties.class)
public class VarveAutoConfiguration {

  @Bean(destroyMethod = "close")
  @ConditionalOnMissingBean
  VarveClient varveClient(
      VarveProperties properties, ObjectProvider<VarveClientCustomizer> customizers) {
    VarveClient.Builder builder = properties.clientBuilder();
    customizers.orderedStream().forEach(customizer -> customizer.customize(builder));
    return builder.build();
  }

  /**
   * Runs first, so that the application's customizers can override it. No signature here may name
   * OpenTelemetry, which is optional.
   */
  @Bean
  @Order(Ordered.HIGHEST_PRECEDENCE)
  @ConditionalOnBooleanProperty("varve.tracing.enabled")
  VarveClientCustomizer varveTracing(ConfigurableListableBeanFactory beans) {
    if (!ClassUtils.isPresent("io.opentelemetry.api.OpenTelemetry", beans.getBeanClassLoader())
        || beans.getBeanProvider(OpenTelemetry.class).getIfAvailable() == null) {
      throw new IllegalStateException(
          "varve.tracing.enabled is true, but there is no OpenTelemetry bean");
    }
    return builder -> builder.tracing(OpenTelemetryTracing.of(beans.getBean(OpenTelemetry.class)));
  }

  /** Also applies to an application-defined client. */
  @Bean
  @ConditionalOnSingleCandidate(VarveClient.class)
  VarveWarmUp varveWarmUp(VarveClient client, VarveProperties properties) {
    return new VarveWarmUp(client, properties);
  }

  @Bean
  static HandlerBeans varveHandlerBeans(ConfigurableListableBeanFactory beans) {
    return new HandlerBeans(beans);
  }

  @Bean
  GroupConsumers varveGroupConsumers(
      HandlerBeans handlers, ConfigurableListableBeanFactory beans, Environment environment) {
    return new GroupConsumers(handlers, beans, environment);
  }
}
