package io.varve.spring;

import io.varve.client.ErasureNotice;
import io.varve.client.GroupSettings;
import io.varve.client.Groups;
import io.varve.client.VarveClient;
import io.varve.client.groups.Delivered;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.core.env.Environment;

/** Runs a consumer for each group that has a {@link GroupHandler}, while the application runs. */
final class GroupConsumers implements SmartLifecycle, ApplicationListener<ContextRefreshedEvent> {

  private record Running(String group, BackgroundRunner<GroupConsumer> runner) {}

  /** The consumer starts once the check, which may call the cluster, has passed. */
  private record Consume(GroupConsumer.Builder builder, Runnable check)
      implements BackgroundRunner.Task<GroupConsumer> {
    @Override
    public GroupConsumer start() {
      check.run();
      return builder.start();
    }

    @Override
    public void attend(GroupConsumer consumer) throws ExecutionException, InterruptedException {
      consumer.done().get();
    }

    @Override
    public void close(GroupConsumer consumer) {
      consumer.close();
    }
  }

  private final HandlerBeans handlerBeans;
  private final ConfigurableListableBeanFactory beans;
  private final Environment environment;
  private final List<Running> running = new CopyOnWriteArrayList<>();
  private final Map<String, GroupMetrics> metrics = new ConcurrentHashMap<>();
  private final Map<String, String> ended = new ConcurrentSkipListMap<>();

  GroupConsumers(
      HandlerBeans handlerBeans, ConfigurableListableBeanFactory beans, Environment environment) {
    this.handlerBeans = handlerBeans;
    this.beans = beans;
    this.environment = environment;
  }

  @Override
  public void onApplicationEvent(ContextRefreshedEvent event) {
    if (event.getApplicationContext() instanceof ConfigurableApplicationContext context) {
      HandlerBeans.checkChild(context.getBeanFactory());
    }
  }

  @Override
  public void start() {
    ended.clear();
    Map<String, List<HandlerMethod>> handlers =
        handlerBeans.handlers().stream().collect(Collectors.groupingBy(HandlerMethod::group));
    Map<String, GroupProperties> given =
        NamedProperties.GROUPS.bind(environment, handlers.keySet());
    try {
      handlers.forEach((group, methods) -> start(group, methods, given.get(group)));
    } catch (RuntimeException e) {
      stop();
      throw e;
    }
  }

  private void start(String group, List<HandlerMethod> methods, GroupProperties options) {
    if (!options.enabled()) {
      return;
    }
    VarveClient client = beans.getBeanProvider(VarveClient.class).getIfUnique();
    if (client == null) {
      throw new IllegalStateException(
          "the group "
              + group
              + " has a @GroupHandler, and there are several VarveClient beans: make one @Primary");
    }
    for (Class<?> only : List.of(Delivered.class, ErasureNotice.class)) {
      if (methods.stream().filter(handler -> handler.target().firstParameter() == only).count()
          > 1) {
        throw new IllegalStateException(
            "the group "
                + group
                + " has several @GroupHandler methods for "
                + only.getSimpleName()
                + ", and only one would be called");
      }
    }
    if (options.log() != null && options.logPrefix() != null) {
      throw new IllegalStateException(
          "varve.groups." + group + " has both log and log-prefix: set only one");
    }
    VarveClient log = options.log() == null ? client : client.log(options.log());
    String prefix = options.logPrefix();
    if (prefix == null) {
      start(group, methods, options, log, log.groups());
    } else {
      for (VarveClient cluster : client.clusters()) {
        start(group, methods, options, log, cluster.groups().ofPrefix(prefix));
      }
    }
  }

  private void start(
      String group,
      List<HandlerMethod> methods,
      GroupProperties options,
      VarveClient log,
      Groups groups) {
    EventCodec codec = codec(methods);
    GroupSettings settings = options.settings(codec.types());
    GroupConsumer.Builder builder =
        GroupConsumer.builder(log, group)
            .codec(codec)
            .concurrency(options.concurrency())
            .batchEvents(options.batchEvents());
    if (options.logPrefix() != null) {
      builder.among(groups);
    }
    if (options.deferUnknownTypes()) {
      builder.deferUnknownTypes();
    }
    if (options.create()) {
      builder.createIfMissing(settings, options.groupStart());
    }
    GroupMetrics counted = metrics.computeIfAbsent(group, any -> new GroupMetrics());
    methods.forEach(method -> method.addTo(builder, counted));
    Runnable check =
        () -> {
          options.checkExisting(groups, group, settings);
          options.createIfAtHead(groups, group, settings);
        };
    var runner = new BackgroundRunner<>("consumer of group " + group, new Consume(builder, check));
    runner.start(error -> ended.put(group, error.toString()));
    running.add(new Running(group, runner));
  }

  /**
   * Prefers the application's beans, which know older generations, to JSON of the handlers'
   * classes. Never the starter's codec, whose further types the group would no longer defer.
   */
  private EventCodec codec(List<HandlerMethod> methods) {
    Supplier<EventTypes> ofHandlers =
        () ->
            EventTypes.of(
                methods.stream()
                    .flatMap(method -> method.eventClass().stream())
                    .toArray(Class<?>[]::new));
    return ApplicationEvents.definesCodec(beans)
        ? beans.getBean(EventCodec.class)
        : EventCodec.json(beans.getBeanProvider(EventTypes.class).getIfAvailable(ofHandlers));
  }

  /** The types that consumers have left to a newer instance, by group. */
  Map<String, Set<String>> deferredTypes() {
    Map<String, Set<String>> types = new TreeMap<>();
    for (String group : metrics.keySet()) {
      consumers(group)
          .flatMap(consumer -> consumer.deferredTypes().stream())
          .forEach(type -> types.computeIfAbsent(group, any -> new TreeSet<>()).add(type));
    }
    return types;
  }

  /** A group's running consumers, one for each cluster. */
  Stream<GroupConsumer> consumers(String group) {
    return running.stream()
        .filter(one -> one.group.equals(group))
        .flatMap(one -> one.runner.current().stream());
  }

  /** The metrics of the groups that have been started. */
  Map<String, GroupMetrics> metrics() {
    return Map.copyOf(metrics);
  }

  /** The errors of failed consumers, by group. */
  Map<String, String> ended() {
    return new TreeMap<>(ended);
  }

  @Override
  public void stop() {
    running.forEach(one -> one.runner.close());
    running.clear();
  }

  @Override
  public boolean isRunning() {
    return !running.isEmpty();
  }
}
