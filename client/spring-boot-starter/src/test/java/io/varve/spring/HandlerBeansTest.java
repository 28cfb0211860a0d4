package io.varve.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.varve.client.Filter;
import io.varve.client.GroupSettings;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.client.groups.Delivered;
import io.varve.client.serialization.EventTypes;
import io.varve.testing.Eventually;
import io.varve.testkit.EmbeddedVarve;
import io.varve.testkit.VarveTest;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.beans.factory.FactoryBean;
import org.springframework.beans.factory.config.CustomScopeConfigurer;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Scope;
import org.springframework.context.annotation.ScopedProxyMode;
import org.springframework.context.support.SimpleThreadScope;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;

/** A proxied, lazy, scoped or hidden handler bean must either work or fail startup. */
@VarveTest
class HandlerBeansTest {
  public interface Service {}

  public static class Plain implements Service {
    @GroupHandler("mails")
    public void send(Delivered delivered) {
      if (delivered.event().source().equals("order")) {
        delivered.append(NewEvent.builder("mails", "Sent").build());
      }
    }
  }

  public interface Hiding {}

  public static class Inheriting extends Plain implements Hiding {}

  static class LazyInterface {
    @Bean
    @Lazy
    Hiding service() {
      return new Inheriting();
    }
  }

  static class Product implements FactoryBean<Service> {
    @Override
    public Service getObject() {
      return new Plain();
    }

    @Override
    public Class<?> getObjectType() {
      return Service.class;
    }
  }

  static class ClassProxy {
    @Bean
    Object service() {
      return proxy(new Plain(), true);
    }
  }

  static class InterfaceProxy {
    @Bean
    Object service() {
      return proxy(new Plain(), false);
    }
  }

  public static class Final {
    @GroupHandler("mails")
    public final void send(Delivered delivered) {}
  }

  static class FinalProxy {
    @Bean
    Object service() {
      return proxy(new Final(), true);
    }
  }

  @EnableAsync
  public static class Deferred {
    @Async
    @GroupHandler("mails")
    public void send(Delivered delivered) {}
  }

  @Retention(RetentionPolicy.RUNTIME)
  @interface Later {}

  @EnableAsync(annotation = Later.class)
  public static class CustomDeferred {
    @Later
    @GroupHandler("mails")
    public void send(Delivered delivered) {}
  }

  public static class Cached {
    @Cacheable("mails")
    @GroupHandler("mails")
    public void send(Delivered delivered) {}
  }

  static class Prototype {
    @Bean
    @Scope("prototype")
    Plain service() {
      return new Plain();
    }
  }

  static class PerRequest {
    @Bean
    @Scope(value = "request", proxyMode = ScopedProxyMode.TARGET_CLASS)
    Plain service() {
      return new Plain();
    }
  }

  static class Twice {
    @Bean
    Plain one() {
      return new Plain();
    }

    @Bean
    Plain other() {
      return new Plain();
    }
  }

  static class TwoClients extends Plain {
    @Bean
    VarveClient one() {
      return VarveClient.builder().target("127.0.0.1:1").build();
    }

    @Bean
    VarveClient other() {
      return one();
    }
  }

  static class HiddenPrototype {
    @Bean
    @Scope("prototype")
    Service service() {
      return new Plain();
    }
  }

  static class HiddenInAScope {
    @Bean
    static CustomScopeConfigurer scopes() {
      CustomScopeConfigurer scopes = new CustomScopeConfigurer();
      scopes.addScope("thread", new SimpleThreadScope());
      return scopes;
    }

    @Bean
    @Scope("thread")
    Service service() {
      return new Plain();
    }
  }

  private static Object proxy(Object target, boolean ofClass) {
    ProxyFactory factory = new ProxyFactory(target);
    factory.setProxyTargetClass(ofClass);
    return factory.getProxy();
  }

  private static ApplicationContextRunner application(EmbeddedVarve varve, Class<?>... beans) {
    return new ApplicationContextRunner()
        .withUserConfiguration(beans)
        .withUserConfiguration(WithoutDatabase.class)
        .withPropertyValues("varve.target=" + varve.target());
  }

  private static void assertWorks(
      EmbeddedVarve varve, String name, ApplicationContextRunner application) {
    varve.client().logs().create(name);
    VarveClient log = varve.client().log(name);
    log.append(NewEvent.builder("order", "Placed").build());
    application
        .withPropertyValues("varve.log=" + name)
        .run(context -> {
          assertThat(context).hasNotFailed();
          Eventually.holds(() -> log.version("mails") == 1);
        });
  }

  @ParameterizedTest
  @ValueSource(classes = {LazyInterface.class, Product.class, ClassProxy.class})
  void hiddenHandlerWorks(Class<?> beans, EmbeddedVarve varve) {
    assertWorks(varve, beans.getSimpleName(), application(varve, beans));
  }

  @Test
  void hiddenHandlerWorksWithoutApplicationPackages(EmbeddedVarve varve) {
    assertWorks(
        varve,
        "imported",
        new ApplicationContextRunner()
            .withUserConfiguration(LazyInterface.class)
            .withConfiguration(AutoConfigurations.of(VarveAutoConfiguration.class))
            .withPropertyValues("varve.target=" + varve.target()));
  }

  static Stream<Arguments> refused() {
    return Stream.of(
        arguments(InterfaceProxy.class, "not found in any interface"),
        arguments(FinalProxy.class, "it is final"),
        arguments(Deferred.class, "@Async"),
        arguments(CustomDeferred.class, "@Async"),
        arguments(Cached.class, "@Cacheable"),
        arguments(Prototype.class, "make it a singleton"),
        arguments(HiddenPrototype.class, "make it a singleton"),
        arguments(HiddenInAScope.class, "make it a singleton"),
        arguments(PerRequest.class, "make it a singleton"),
        arguments(Twice.class, "only one would be called"),
        arguments(TwoClients.class, "@Primary"));
  }

  @ParameterizedTest
  @MethodSource("refused")
  void unsupportedHandlerBeanFailsStartup(Class<?> beans, String error, EmbeddedVarve varve) {
    application(varve, beans)
        .run(context -> assertThat(context).getFailure().hasStackTraceContaining(error));
  }

  @Test
  void parentContextHandlersWorkAndLateHandlersAreRejected(EmbeddedVarve varve) {
    try (var parent = new AnnotationConfigApplicationContext(Plain.class)) {
      assertWorks(varve, "parent", application(varve).withParent(parent));
    }
    application(varve)
        .run(context -> {
          assertThatThrownBy(() -> context.getAutowireCapableBeanFactory().createBean(Plain.class))
              .hasStackTraceContaining("after the consumers have started");
          new ApplicationContextRunner()
              .withParent(context)
              .withUserConfiguration(Plain.class)
              .run(child ->
                  assertThat(child).getFailure().hasStackTraceContaining("in a child context"));
        });
  }

  private static Map<String, GroupProperties> bind(
      Map<String, Object> variables, Map<String, Object> file, String... groups) {
    StandardEnvironment environment = new StandardEnvironment();
    environment
        .getPropertySources()
        .replace(
            "systemEnvironment",
            new SystemEnvironmentPropertySource("systemEnvironment", variables));
    environment.getPropertySources().addLast(new MapPropertySource("file", file));
    ConfigurationPropertySources.attach(environment);
    return NamedProperties.GROUPS.bind(environment, Set.of(groups));
  }

  @ParameterizedTest
  @CsvSource({
    "order-mails, ORDERMAILS",
    "order-mails, ORDER_MAILS",
    "Order.Mails, ORDER_MAILS",
    "order_mails, ORDERMAILS",
    "2fa.1, 2FA_1"
  })
  void environmentOverridesTheFileForAnyGroupName(String group, String spelled) {
    String prefix = "VARVE_GROUPS_" + spelled + "_";
    GroupProperties bound =
        bind(
                Map.of(
                    prefix + "ENABLED",
                    "false",
                    prefix + "BATCH_EVENTS",
                    "3",
                    prefix + "TIMETOANSWER",
                    "2m",
                    prefix + "BACKOFF",
                    "5m",
                    prefix + "MAX_BEHIND",
                    "7",
                    prefix + "RETRY_PARKED",
                    "1h",
                    prefix + "FILTER_EXCEPT_TYPES_0",
                    "A"),
                Map.of(
                    "varve.groups[" + group + "].enabled",
                    "true",
                    "varve.groups[" + group + "].concurrency",
                    "4"),
                group,
                "order")
            .get(group);

    assertThat(bound)
        .extracting(
            GroupProperties::enabled, GroupProperties::batchEvents, GroupProperties::concurrency)
        .containsExactly(false, 3, 4);
    Duration backoff = Duration.ofMinutes(5);
    assertThat(bound.settings(EventTypes.none()))
        .isEqualTo(
            GroupSettings.defaults()
                .withFilter(Filter.anyEvent().except("A"))
                .withTimeToAnswer(Duration.ofMinutes(2))
                .withBackoff(backoff, backoff)
                .withMaxBehind(7)
                .withRetryParked(Duration.ofHours(1)));
  }

  @Test
  void environmentVariableMatchingTwoGroupsIsRejected() {
    assertThatThrownBy(
            () -> bind(Map.of("VARVE_GROUPS_AB_ENABLED", "false"), Map.of(), "a-b", "a.b"))
        .hasMessageContaining("matches the groups");
  }
}
