package io.varve.spring;

import io.varve.client.VarveClient;
import io.varve.client.projections.CheckpointStore;
import io.varve.client.projections.LogsRunner;
import io.varve.client.projections.ProjectionRunner;
import java.lang.reflect.Executable;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.CannotLoadBeanClassException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitializationDetector;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * Makes the beans that may create checkpoint tables wait for Flyway, Liquibase and {@code
 * schema.sql}. Flyway refuses a new database that has tables already.
 *
 * <p>Making the transaction manager wait would be simpler, but is a circular dependency for an
 * application whose migrations use it.
 */
final class ProjectionBeansDetector implements DependsOnDatabaseInitializationDetector {
  private static final Logger LOG = LoggerFactory.getLogger(ProjectionBeansDetector.class);
  private static final String TRANSACTION_MANAGER =
      "org.springframework.transaction.TransactionManager";

  @Override
  public Set<String> detect(ConfigurableListableBeanFactory beans) {
    return Stream.of(beans.getBeanDefinitionNames())
        .filter(name -> mayCreateTables(typesOf(beans, name)))
        .collect(Collectors.toSet());
  }

  private static boolean mayCreateTables(List<Class<?>> types) {
    return Stream.of(CheckpointStore.class, ProjectionRunner.class, LogsRunner.class)
            .anyMatch(wanted -> types.stream().anyMatch(wanted::isAssignableFrom))
        || (types.contains(VarveClient.class)
            && types.stream().anyMatch(ProjectionBeansDetector::isTransactionManager));
  }

  /** By name, since Spring's transactions are optional. */
  private static boolean isTransactionManager(Class<?> type) {
    return type.getName().equals(TRANSACTION_MANAGER)
        || Stream.concat(Stream.ofNullable(type.getSuperclass()), Stream.of(type.getInterfaces()))
            .anyMatch(ProjectionBeansDetector::isTransactionManager);
  }

  /** A bean's own type, and those of its fields and of the parameters that it is created with. */
  private static List<Class<?>> typesOf(ConfigurableListableBeanFactory beans, String name) {
    List<Class<?>> types = new ArrayList<>();
    try {
      Class<?> declared = beans.getType(name, false);
      if (declared != null) {
        Class<?> type = ClassUtils.getUserClass(declared);
        types.add(type);
        factoryMethod(beans, name)
            .map(Stream::<Executable>of)
            .orElseGet(() -> Stream.of(type.getDeclaredConstructors()))
            .forEach(creator -> types.addAll(List.of(creator.getParameterTypes())));
        ReflectionUtils.doWithFields(type, field -> types.add(field.getType()));
      }
    } catch (LinkageError | IllegalStateException | CannotLoadBeanClassException e) {
      LOG.debug("the bean {} refers to a class that is absent", name, e);
    }
    return types;
  }

  private static Optional<Method> factoryMethod(
      ConfigurableListableBeanFactory beans, String name) {
    return beans.getMergedBeanDefinition(name) instanceof RootBeanDefinition definition
        ? Optional.ofNullable(definition.getResolvedFactoryMethod())
        : Optional.empty();
  }
}
