package io.varve.spring;

import io.varve.client.VarveClient;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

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

  /** Also applies to an application-defined client. */
  @Bean
  @ConditionalOnSingleCandidate(VarveClient.class)
  VarveWarmUp varveWarmUp(VarveClient client, VarveProperties properties) {
    return new VarveWarmUp(client, properties.warmUp());
  }

  @Bean
  @ConditionalOnSingleCandidate(VarveClient.class)
  GroupConsumers varveGroupConsumers(
      VarveClient client, ConfigurableListableBeanFactory beans, Environment environment) {
    return new GroupConsumers(client, beans, environment);
  }
}
