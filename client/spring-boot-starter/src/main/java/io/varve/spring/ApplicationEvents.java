package io.varve.spring;

import io.varve.client.commands.EventType;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.context.annotation.ClassPathScanningCandidateComponentProvider;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.core.type.filter.AnnotationTypeFilter;
import org.springframework.util.ClassUtils;

/** Finds the application's event types, for the codec that the starter supplies. */
final class ApplicationEvents {
  static final String CODEC_BEAN = "varveEventCodec";

  private ApplicationEvents() {}

  /** Whether there is a codec bean other than the starter's. */
  static boolean definesCodec(ListableBeanFactory beans) {
    return Stream.of(BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, EventCodec.class))
        .anyMatch(name -> !name.equals(CODEC_BEAN));
  }

  /**
   * Returns the {@link EventTypes} bean, or else the annotated classes of the application's
   * packages.
   */
  static EventTypes types(ConfigurableListableBeanFactory beans) {
    return beans.getBeanProvider(EventTypes.class).getIfAvailable(() -> scan(beans));
  }

  private static EventTypes scan(ConfigurableListableBeanFactory beans) {
    var scanner = new ClassPathScanningCandidateComponentProvider(false);
    scanner.setResourceLoader(new DefaultResourceLoader(beans.getBeanClassLoader()));
    scanner.addIncludeFilter(new AnnotationTypeFilter(EventType.class, false));
    List<String> packages =
        AutoConfigurationPackages.has(beans) ? AutoConfigurationPackages.get(beans) : List.of();
    Class<?>[] classes =
        packages.stream()
            .flatMap(base -> scanner.findCandidateComponents(base).stream())
            .map(found -> Objects.requireNonNull(found.getBeanClassName()))
            .sorted()
            .map(name -> ClassUtils.resolveClassName(name, beans.getBeanClassLoader()))
            .toArray(Class<?>[]::new);
    try {
      return EventTypes.of(classes);
    } catch (IllegalArgumentException e) {
      throw new IllegalStateException(
          "the @EventType classes in %s need an EventTypes bean, which lists the classes to use and their upcasters: %s"
              .formatted(packages, e.getMessage()),
          e);
    }
  }
}
