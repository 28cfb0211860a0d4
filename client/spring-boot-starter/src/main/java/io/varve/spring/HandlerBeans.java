package io.varve.spring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.type.classreading.MetadataReader;
import org.springframework.core.type.filter.AbstractTypeHierarchyTraversingFilter;
import org.springframework.util.ClassUtils;

/**
 * Finds the beans that have {@link GroupHandler} methods. As a post-processor, it also sees those
 * whose definition does not reveal their class. A handler that went unnoticed would let its group
 * acknowledge events unhandled.
 */
final class HandlerBeans implements BeanPostProcessor, PriorityOrdered {
  private final ConfigurableListableBeanFactory beans;
  private final Map<String, Class<?>> created = new ConcurrentHashMap<>();
  private volatile Set<String> found = Set.of();
  private volatile boolean searched;

  HandlerBeans(ConfigurableListableBeanFactory beans) {
    this.beans = beans;
  }

  @Override
  public int getOrder() {
    return HIGHEST_PRECEDENCE;
  }

  /** Runs before other post-processors wrap the bean, and also for a factory's product. */
  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    Class<?> type = ClassUtils.getUserClass(AopUtils.getTargetClass(bean));
    if (!HandlerMethod.declaredBy(type).isEmpty()) {
      if (searched && !found.contains(exposedName(name))) {
        throw refused(
            name, "is created after the consumers have started: make it an eager singleton");
      }
      created.put(exposedName(name), type);
    }
    return bean;
  }

  private static String exposedName(String name) {
    return ScopedProxyUtils.isScopedTarget(name)
        ? ScopedProxyUtils.getOriginalBeanName(name)
        : name;
  }

  /**
   * Returns the handlers, including those of parent contexts that run no consumers.
   *
   * @throws IllegalStateException if one cannot work
   */
  List<HandlerMethod> handlers() {
    createHiddenBeans();
    Map<String, Class<?>> types = declaredIn(beans);
    types.putAll(created);
    found = Set.copyOf(types.keySet());
    searched = true;
    List<HandlerMethod> handlers = new ArrayList<>(handlers(beans, types));
    for (var factory = beans.getParentBeanFactory();
        factory instanceof ConfigurableListableBeanFactory parent && !runsConsumers(parent);
        factory = parent.getParentBeanFactory()) {
      handlers.addAll(handlers(parent, declaredIn(parent)));
    }
    return handlers;
  }

  /** Refuses handlers in a child context that has no starter of its own. */
  static void checkChild(ConfigurableListableBeanFactory child) {
    if (!runsConsumers(child)) {
      declaredIn(child).keySet().stream()
          .findFirst()
          .ifPresent(name -> {
            throw refused(
                name, "is in a child context without auto-configuration: move it to the parent");
          });
    }
  }

  private static boolean runsConsumers(ConfigurableListableBeanFactory beans) {
    return beans.getBeanNamesForType(GroupConsumers.class, false, false).length > 0;
  }

  private static Map<String, Class<?>> declaredIn(ConfigurableListableBeanFactory beans) {
    Map<String, Class<?>> types = new LinkedHashMap<>();
    for (String name : beans.getBeanNamesForType(Object.class, true, false)) {
      Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
      if (type != null && !HandlerMethod.declaredBy(type).isEmpty()) {
        types.put(exposedName(name), type);
      }
    }
    return types;
  }

  private static List<HandlerMethod> handlers(
      ConfigurableListableBeanFactory beans, Map<String, Class<?>> types) {
    List<HandlerMethod> handlers = new ArrayList<>();
    types.forEach((name, type) -> {
      if (!beans.containsBean(name)) {
        throw refused(name, "is an inner bean: declare it on its own");
      }
      // Other scopes, such as "refresh", work behind a proxy.
      String target = ScopedProxyUtils.getTargetBeanName(name);
      if (beans.containsBeanDefinition(target)
          ? hasWebScope(beans, target)
          : !beans.isSingleton(name)) {
        throw refused(name, "has a scope in which no consumer runs: make it a singleton");
      }
      Object bean = beans.getBean(name);
      HandlerMethod.declaredBy(type)
          .forEach((method, group) -> handlers.add(HandlerMethod.of(group, bean, method, beans)));
    });
    return handlers;
  }

  /**
   * A lazy bean, a prototype or a factory's product that is declared as an interface shows its
   * class only when it is created.
   */
  private void createHiddenBeans() {
    List<String> hidden =
        Stream.of(beans.getBeanNamesForType(Object.class, true, false))
            .filter(name ->
                !ScopedProxyUtils.isScopedTarget(name)
                    && (!beans.containsSingleton(name) || beans.isFactoryBean(name)))
            .toList();
    if (hidden.isEmpty()) {
      return;
    }
    ClassPathScanningCandidateComponentProvider scanner =
        new ClassPathScanningCandidateComponentProvider(false);
    scanner.setResourceLoader(new DefaultResourceLoader(beans.getBeanClassLoader()));
    scanner.addIncludeFilter(
        new AbstractTypeHierarchyTraversingFilter(true, true) {
          @Override
          protected boolean matchSelf(MetadataReader type) {
            return type.getAnnotationMetadata().hasAnnotatedMethods(GroupHandler.class.getName());
          }

          @Override
          protected @Nullable Boolean matchSuperClass(String name) {
            return name.startsWith("java.") ? Boolean.FALSE : null;
          }

          @Override
          protected @Nullable Boolean matchInterface(String name) {
            return matchSuperClass(name);
          }
        });
    for (String base : applicationPackages(hidden)) {
      for (BeanDefinition candidate : scanner.findCandidateComponents(base)) {
        Class<?> handler =
            ClassUtils.resolveClassName(
                Objects.requireNonNull(candidate.getBeanClassName()), beans.getBeanClassLoader());
        for (String name : hidden) {
          Class<?> declared = Objects.requireNonNullElse(beans.getType(name, false), Object.class);
          if (declared.isAssignableFrom(handler)
              && HandlerMethod.declaredBy(declared).isEmpty()
              && !hasWebScope(beans, name)) {
            var _ = beans.getBean(name);
          }
        }
      }
    }
  }

  /** Without {@code @SpringBootApplication}, those of the classes that declare the beans. */
  private Collection<String> applicationPackages(List<String> names) {
    return AutoConfigurationPackages.has(beans)
        ? AutoConfigurationPackages.get(beans)
        : names.stream()
            .filter(beans::containsBeanDefinition)
            .map(name -> beans.getBeanDefinition(name).getFactoryBeanName())
            .flatMap(Stream::ofNullable)
            .flatMap(factory -> Stream.ofNullable(beans.getType(factory, false)))
            .map(Class::getPackageName)
            .filter(name -> !name.isEmpty() && !name.startsWith("org.springframework."))
            .collect(Collectors.toSet());
  }

  private static boolean hasWebScope(ConfigurableListableBeanFactory beans, String name) {
    return beans.containsBeanDefinition(name)
        && Set.of("request", "session", "websocket")
            .contains(Objects.requireNonNullElse(beans.getBeanDefinition(name).getScope(), ""));
  }

  private static IllegalStateException refused(String name, String why) {
    return new IllegalStateException("the bean '" + name + "' has a @GroupHandler, and " + why);
  }
}
