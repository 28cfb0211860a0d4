package io.varve.spring;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.projections.LogsRunner;
import io.varve.client.projections.ProjectionMetrics;
import io.varve.client.projections.ProjectionRunner;
import io.varve.client.readmodels.ReadModelRunner;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;

/** Registers the metrics of projections and consumers with Micrometer, once they have started. */
final class VarveMeters implements ApplicationListener<ContextRefreshedEvent> {
  private static final Map<String, ToDoubleFunction<ProjectionMetrics>> COUNTERS =
      Map.of(
          "applied", ProjectionMetrics::applied,
          "retried", ProjectionMetrics::retried,
          "parked", ProjectionMetrics::parked,
          "skipped", ProjectionMetrics::skipped,
          "fenced", ProjectionMetrics::fenced,
          "store.failures", ProjectionMetrics::storeFailures);

  private static final Map<String, ToDoubleFunction<ProjectionMetrics>> GAUGES =
      Map.of(
          "parked.sources", ProjectionMetrics::parkedSources,
          "blocked", ProjectionMetrics::blocked,
          "partitions", ProjectionMetrics::partitions,
          "position", ProjectionMetrics::position,
          "head", ProjectionMetrics::head,
          "lag", ProjectionMetrics::lag);

  private final ConfigurableListableBeanFactory beans;
  private final GroupConsumers consumers;

  VarveMeters(ConfigurableListableBeanFactory beans, GroupConsumers consumers) {
    this.beans = beans;
    this.consumers = consumers;
  }

  /** Registering a meter again, as for a child context's event, changes nothing. */
  @Override
  public void onApplicationEvent(ContextRefreshedEvent event) {
    beans.getBeanProvider(MeterRegistry.class).ifUnique(this::register);
  }

  private void register(MeterRegistry registry) {
    for (String name : beans.getSingletonNames()) {
      Object bean = beans.getSingleton(name);
      if (bean instanceof RunningReadModels models) {
        models
            .all()
            .forEach(
                one -> register(registry, one.readModel().name(), one, ReadModelRunner::metrics));
      } else if (bean instanceof ProjectionRunner<?> runner) {
        register(registry, runner.projection().name(), runner, one -> Optional.of(one.metrics()));
      } else if (bean instanceof LogsRunner<?> runner) {
        register(registry, name, runner, one -> Optional.of(one.metrics()));
      }
    }
    consumers.metrics().forEach((group, metrics) -> register(registry, group, metrics));
  }

  /** Micrometer refers to the runner weakly. */
  private static <R> void register(
      MeterRegistry registry,
      String name,
      R runner,
      Function<R, Optional<ProjectionMetrics>> metrics) {
    Tags tags = Tags.of("projection", name);
    COUNTERS.forEach((meter, value) ->
        registry
            .more()
            .counter(
                "varve.projection." + meter,
                tags,
                runner,
                one -> metrics.apply(one).map(value::applyAsDouble).orElse(0.0)));
    GAUGES.forEach((meter, value) ->
        registry.gauge(
            "varve.projection." + meter,
            tags,
            runner,
            one -> metrics.apply(one).map(value::applyAsDouble).orElse(Double.NaN)));
  }

  private void register(MeterRegistry registry, String group, GroupMetrics metrics) {
    Tags tags = Tags.of("group", group);
    registry
        .more()
        .timer(
            "varve.consumer.handler",
            tags,
            metrics,
            one -> one.calls.sum(),
            one -> one.nanos.sum(),
            TimeUnit.NANOSECONDS);
    registry.more().counter("varve.consumer.failures", tags, metrics.failures);
    registry.gauge(
        "varve.consumer.joined",
        tags,
        consumers,
        all -> all.consumers(group).filter(GroupConsumer::isJoined).count());
    registry.gauge(
        "varve.consumer.deferred.types",
        tags,
        consumers,
        all -> all.deferredTypes().getOrDefault(group, Set.of()).size());
  }
}
