package io.varve.client.projections;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.varve.client.Filter;
import io.varve.client.GroupSettings;
import io.varve.client.commands.EventType;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.internal.FilterCheck;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import io.varve.testing.Eventually;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

@Tag("integration")
class FilterWarningTest extends ProjectionTestBase {
  @EventType
  record Happened() {}

  private final ListAppender<ILoggingEvent> logged = new ListAppender<>();

  @Test
  void prefixThatNoWriterUsesIsReportedWithAnExample() {
    Logger logger = (Logger) LoggerFactory.getLogger(FilterCheck.class);
    logged.list = new CopyOnWriteArrayList<>();
    logged.start();
    logger.addAppender(logged);
    closeLater(() -> logger.detachAppender(logged));
    EventCodec codec = EventCodec.json(EventTypes.of(Happened.class));
    var handlers = TypedHandlers.builder(codec).on(Happened.class, (event, recorded) -> {}).build();
    Filter wrong = Filter.anyEvent().under(name + "-");
    for (Filter filter : List.of(Filter.anyEvent().under(name + "/"), wrong)) {
      start(
          Projection.builder(name, new MemoryCheckpointStore())
              .filter(filter)
              .handler(handlers)
              .build());
    }

    append("a");
    closeLater(
        GroupConsumer.builder(client, name)
            .createIfMissing(GroupSettings.defaults().withFilter(wrong))
            .codec(codec)
            .on(Happened.class, (event, delivered) -> {})
            .start());

    assertThat(Eventually.value(this::warnings, all -> all.size() >= 2))
        .hasSize(2)
        .allMatch(
            line ->
                line.contains(name + "-")
                    && line.contains("source '" + name + "/a' has a Happened"));
  }

  private List<String> warnings() {
    return logged.list.stream()
        .map(ILoggingEvent::getFormattedMessage)
        .filter(line -> line.contains(name + "/"))
        .toList();
  }
}
