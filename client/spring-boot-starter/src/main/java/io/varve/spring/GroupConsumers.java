package io.varve.spring;

import io.varve.client.GroupSettings;
import io.varve.client.VarveClient;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.env.Environment;

/** Runs a consumer for each group that has a {@link GroupHandler}, while the application runs. */
final class GroupConsumers implements SmartLifecycle {

  /** The properties under {@code varve.groups.NAME}. */
  record Options(
      @DefaultValue("true") boolean enabled,
      @DefaultValue("true") boolean create,
      @DefaultValue("1") int concurrency,
      @DefaultValue("64") int batchEvents,
      @Nullable String log,
      @Nullable String logPrefix) {}

  private final VarveClient client;
  private final ConfigurableListableBeanFactory beans;
  private final Binder properties;
  private final List<GroupConsumer> running = new CopyOnWriteArrayList<>();
  private final Map<String, String> ended = new ConcurrentSkipListMap<>();

  GroupConsumers(
      VarveClient client, ConfigurableListableBeanFactory beans, Environment environment) {
    this.client = client;
    this.beans = beans;
    this.properties = Binder.get(environment);
  }

  @Override
  public void start() {
    ended.clear();
    Map<String, List<HandlerMethod>> handlers =
        HandlerMethod.of(beans).stream().collect(Collectors.groupingBy(HandlerMethod::group));
    Map<String, Options> given =
        properties
            .bind("varve.groups", Bindable.mapOf(String.class, Options.class))
            .orElse(Map.of());
    given.keySet().stream()
        .filter(group -> !handlers.containsKey(group))
        .findFirst()
        .ifPresent(
            group -> {
              throw new IllegalStateException(
                  "varve.groups."
                      + group
                      + " is set, and no method has @GroupHandler(\""
                      + group
                      + "\")");
            });
    Options defaults = new Binder().bindOrCreate("defaults", Options.class);
    try {
      handlers.forEach(
          (group, methods) -> start(group, methods, given.getOrDefault(group, defaults)));
    } catch (RuntimeException e) {
      stop();
      throw e;
    }
  }

  private void start(String group, List<HandlerMethod> methods, Options options) {
    if (!options.enabled()) {
      return;
    }
    if (options.log() != null && options.logPrefix() != null) {
      throw new IllegalStateException("varve.groups." + group + " has log and log-prefix: set one");
    }
    GroupConsumer.Builder builder =
        GroupConsumer.builder(options.log() == null ? client : client.log(options.log()), group)
            .codec(codec(methods))
            .concurrency(options.concurrency())
            .batchEvents(options.batchEvents());
    if (options.logPrefix() != null) {
      builder.among(client.groups().ofPrefix(options.logPrefix()));
    }
    if (options.create()) {
      builder.createIfMissing(GroupSettings.defaults());
    }
    methods.forEach(method -> method.addTo(builder));
    GroupConsumer consumer = builder.start();
    running.add(consumer);
    var unused =
        consumer
            .done()
            .exceptionally(
                failure -> {
                  ended.put(group, String.valueOf(failure.getCause()));
                  return null;
                });
  }

  /**
   * Prefers the application's beans, which know older generations, to JSON of the handlers'
   * classes.
   */
  private EventCodec codec(List<HandlerMethod> methods) {
    Supplier<EventTypes> ofHandlers =
        () ->
            EventTypes.of(
                methods.stream()
                    .flatMap(method -> method.eventClass().stream())
                    .toArray(Class<?>[]::new));
    return beans
        .getBeanProvider(EventCodec.class)
        .getIfAvailable(
            () ->
                EventCodec.json(
                    beans.getBeanProvider(EventTypes.class).getIfAvailable(ofHandlers)));
  }

  /** The errors of failed consumers, by group. */
  Map<String, String> ended() {
    return new TreeMap<>(ended);
  }

  @Override
  public void stop() {
    running.forEach(GroupConsumer::close);
    running.clear();
  }

  @Override
  public boolean isRunning() {
    return !running.isEmpty();
  }
}
