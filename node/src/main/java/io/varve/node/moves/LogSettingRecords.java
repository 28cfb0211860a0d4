package io.varve.node.moves;

import io.varve.proto.v1.NewEvent;
import io.varve.sources.SystemSource;
import io.varve.statemachine.KeyedEventPage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A log's own rules, schemas, schema mode and quota. Their keys are its name, alone or followed by
 * a blank.
 */
final class LogSettingRecords {
  /** Their order is that of the image's sections. */
  static final List<SystemSource> SOURCES =
      List.of(SystemSource.RULES, SystemSource.SCHEMAS, SystemSource.LIMITS);

  private LogSettingRecords() {}

  static boolean isKeyOf(String log, String key) {
    return key.equals(log) || key.startsWith(log + " ");
  }

  /**
   * The current records after a key. A blank sorts before all characters of names, so other logs'
   * keys come later.
   */
  static Stream<StoredEvent> of(
      LogReader defaultLog, SystemSource source, String log, String afterKey) {
    Function<String, KeyedEventPage> pageAfter =
        key -> defaultLog.latest(source.source(), log, key, 16, 1 << 20);
    return Stream.iterate(
            Optional.of(pageAfter.apply(afterKey)),
            Optional::isPresent,
            page ->
                page.flatMap(KeyedEventPage::lastKey)
                    .filter(key -> isKeyOf(log, key))
                    .map(pageAfter))
        .flatMap(page -> page.orElseThrow().events().stream())
        .filter(event -> isKeyOf(log, event.key()) && !event.hasFirstFormat());
  }

  /** The events that remove all of them. */
  static List<NewEvent> tombstones(LogReader defaultLog, String log) {
    return SOURCES.stream()
        .flatMap(source -> of(defaultLog, source, log, ""))
        .map(event ->
            NewEvent.newBuilder()
                .setSource(event.source())
                .setType("RemovedByMove")
                .setKey(event.key())
                .setTombstone(true)
                .build())
        .toList();
  }
}
