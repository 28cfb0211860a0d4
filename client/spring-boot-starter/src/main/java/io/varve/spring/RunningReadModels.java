package io.varve.spring;

import io.varve.client.VarveClient;
import io.varve.client.commands.CommandResult;
import io.varve.client.projections.Applied;
import io.varve.client.projections.ProjectionException;
import io.varve.client.projections.ProjectionMetrics;
import io.varve.client.projections.ProjectionRunner;
import io.varve.client.text.WarningPerClass;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.aop.scope.ScopedProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/** Runs the application's {@link ReadModel}s while it runs. */
final class RunningReadModels implements ReadModels, SmartLifecycle {
  /** Starts before the web server accepts requests, and stops after it has finished them. */
  private static final int PHASE = SmartLifecycle.DEFAULT_PHASE - 4_096;

  private final WarningPerClass holding =
      new WarningPerClass(
          LoggerFactory.getLogger(ReadModels.class), "{} waits for a read model {}");

  private final ConfigurableListableBeanFactory beans;
  private final Environment environment;

  /** Empty for a read model that is disabled. Null until the first start. */
  private volatile @Nullable Map<Class<?>, Optional<ReadModelRunner>> runners;

  private volatile boolean running;

  RunningReadModels(ConfigurableListableBeanFactory beans, Environment environment) {
    this.beans = beans;
    this.environment = environment;
  }

  @Override
  public int getPhase() {
    return PHASE;
  }

  @Override
  public void start() {
    if (runners == null) {
      runners = create();
    }
    try {
      // A release that the starter refuses must not have replaced an older generation.
      all().forEach(ReadModelRunner::prepare);
      if (all().stream().anyMatch(ReadModelRunner::replacesTables)) {
        // Not injected: Spring would start a dependency first, whatever its phase.
        beans.getBean(GroupConsumers.class).check();
      }
      all().forEach(ReadModelRunner::awaitStartup);
      all().forEach(ReadModelRunner::goLive);
      all().forEach(ReadModelRunner::awaitStartup);
      running = true;
    } catch (RuntimeException e) {
      stop();
      throw e;
    }
  }

  private record Declaration(String bean, Class<?> type, ReadModel annotation) {}

  private Map<Class<?>, Optional<ReadModelRunner>> create() {
    Map<String, Declaration> declared = declarations();
    Map<String, ReadModelProperties> given =
        NamedProperties.READ_MODELS.bind(environment, declared.keySet());
    Map<Class<?>, Optional<ReadModelRunner>> created = new LinkedHashMap<>();
    declared.forEach(
        (name, one) ->
            created.put(
                one.type,
                Optional.of(given.get(name))
                    .filter(ReadModelProperties::enabled)
                    .map(options -> create(one, options))));
    return created;
  }

  private ReadModelRunner create(Declaration declared, ReadModelProperties options) {
    if (!ClassUtils.isPresent(
        "org.springframework.jdbc.datasource.DataSourceUtils", getClass().getClassLoader())) {
      throw new IllegalStateException(
          "@ReadModel needs spring-boot-starter-jdbc or spring-boot-starter-data-jpa");
    }
    ReadModelBean bean =
        new ReadModelBean(beans.getBean(declared.bean), declared.type, declared.annotation, beans);
    VarveClient client = beans.getBeanProvider(VarveClient.class).getIfUnique();
    if (client == null) {
      throw bean.refused("has several VarveClient beans to choose from: make one @Primary");
    }
    return new ReadModelRunner(bean, client, options);
  }

  /** Returns the read models by name. */
  private Map<String, Declaration> declarations() {
    Map<String, Declaration> declared = new TreeMap<>();
    for (String bean : beans.getBeanNamesForType(Object.class, true, false)) {
      Class<?> target = AutoProxyUtils.determineTargetClass(beans, bean);
      if (target == null || ScopedProxyUtils.isScopedTarget(bean)) {
        continue;
      }
      Class<?> type = ClassUtils.getUserClass(target);
      ReadModel annotation = AnnotatedElementUtils.findMergedAnnotation(type, ReadModel.class);
      if (annotation != null) {
        Declaration other =
            declared.put(annotation.name(), new Declaration(bean, type, annotation));
        if (other != null) {
          throw new IllegalStateException(
              "the beans '%s' and '%s' are both the read model '%s', and would share its checkpoint: rename or remove one"
                  .formatted(other.bean, bean, annotation.name()));
        }
      } else if (!BeanMethod.annotated(type, On.class).isEmpty()) {
        throw new IllegalStateException(
            type.getName()
                + " has @On methods, which would never be called: annotate it with @ReadModel");
      }
    }
    return declared;
  }

  /** The read models that are enabled. */
  List<ReadModelRunner> all() {
    return Stream.ofNullable(runners)
        .flatMap(all -> all.values().stream())
        .flatMap(Optional::stream)
        .toList();
  }

  /** The errors of the read models that have failed, by name. */
  Map<String, Throwable> failures() {
    Map<String, Throwable> failures = new TreeMap<>();
    all()
        .forEach(
            one ->
                one.current()
                    .flatMap(ReadModelRun::failure)
                    .ifPresent(why -> failures.put(one.projection.name(), why)));
    return failures;
  }

  /** The number of parked sources in this instance's partitions, by read model; never 0. */
  Map<String, Integer> parkedSources() {
    Map<String, Integer> parked = new TreeMap<>();
    for (ReadModelRunner one : all()) {
      one.metrics()
          .map(ProjectionMetrics::parkedSources)
          .filter(count -> count > 0)
          .ifPresent(count -> parked.put(one.projection.name(), count));
    }
    return parked;
  }

  @Override
  public void stop() {
    running = false;
    all().forEach(ReadModelRunner::stop);
  }

  @Override
  public boolean isRunning() {
    return running;
  }

  private ReadModelRunner find(Class<?> type) {
    Map<Class<?>, Optional<ReadModelRunner>> known = runners;
    if (known == null) {
      throw new IllegalStateException("the read models start after all beans have been created");
    }
    if (!known.containsKey(type)) {
      throw new IllegalArgumentException(
          type.getName()
              + " is not a @ReadModel bean; these are: "
              + known.keySet().stream().map(Class::getName).toList());
    }
    return known
        .get(type)
        .orElseThrow(
            () ->
                new IllegalStateException(
                    "the read model " + type.getName() + " is disabled in this instance"));
  }

  @Override
  public void await(Class<?> readModel, CommandResult result) {
    ReadModelRunner runner = find(readModel);
    long position = result.position();
    Applied applied = await(runner, position > 0 ? position : runner.client.head().position());
    if (result instanceof CommandResult.Appended appended) {
      for (String source : appended.versions().keySet()) {
        if (applied.parked().contains(source)) {
          throw new ProjectionException(
              "the command has committed, but the read model %s does not show it, because it has parked the source '%s': see its log, or parked()"
                  .formatted(runner.projection, source));
        }
      }
    }
  }

  @Override
  public Applied await(Class<?> readModel, long position) {
    return await(find(readModel), position);
  }

  private Applied await(ReadModelRunner runner, long position) {
    runner
        .transactions
        .releaseBeforeWaiting()
        .ifPresent(problem -> holding.warn(caller(), problem));
    return runner.running().await(position, runner.options.awaitTimeout());
  }

  private static Class<?> caller() {
    return StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE)
        .walk(
            frames ->
                frames
                    .<Class<?>>map(StackWalker.StackFrame::getDeclaringClass)
                    .filter(type -> type != RunningReadModels.class && type != Optional.class)
                    .findFirst()
                    .orElseThrow());
  }

  @Override
  public ProjectionRunner<?> runner(Class<?> readModel) {
    ReadModelRunner runner = find(readModel);
    return runner.running().runner(runner.options.awaitTimeout());
  }

  @Override
  public void reset(Class<?> readModel) {
    find(readModel).reset();
  }
}
