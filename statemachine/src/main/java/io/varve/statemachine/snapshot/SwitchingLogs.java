package io.varve.statemachine.snapshot;

import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogImage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.core.StoreCore;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The logs of the newest generation of a store. */
final class SwitchingLogs implements LogCatalog {
  private final Generations generations;
  private final LogReader defaultLog;

  /** A log's reader, and the core that it reads. */
  private record Opened(StoreCore core, LogReader reader) {}

  SwitchingLogs(Generations generations, LogReader defaultLog) {
    this.generations = generations;
    this.defaultLog = defaultLog;
  }

  @Override
  public LogReader defaultLog() {
    return defaultLog;
  }

  @Override
  public LogReader reader(CatalogEntry log) {
    AtomicReference<@Nullable Opened> last = new AtomicReference<>();
    return new SwitchingReader(
        generations,
        core -> {
          Opened opened = last.get();
          if (opened == null || !opened.core().equals(core)) {
            opened = new Opened(core, core.logs().reader(log));
            last.set(opened);
          }
          return opened.reader();
        });
  }

  @Override
  public Optional<CatalogEntry> find(String name) {
    return generations.read(core -> core.logs().find(name));
  }

  @Override
  public List<CatalogEntry> list(
      String prefix, String after, int max, Predicate<CatalogEntry> filter) {
    return generations.read(core -> core.logs().list(prefix, after, max, filter));
  }

  @Override
  public long count() {
    return generations.read(core -> core.logs().count());
  }

  @Override
  public long bytes(CatalogEntry log) {
    return generations.read(core -> core.logs().bytes(log));
  }

  @Override
  public Optional<Set<String>> changedAfter(long index) {
    return generations.read(core -> core.logs().changedAfter(index));
  }

  @Override
  public Optional<Set<String>> takeTimerChanges() {
    return generations.read(core -> core.logs().takeTimerChanges());
  }

  @Override
  public Optional<Set<String>> takeIndexChanges() {
    return generations.read(core -> core.logs().takeIndexChanges());
  }

  @Override
  public long moveEpoch() {
    return generations.read(core -> core.logs().moveEpoch());
  }

  @Override
  public <T> T readImage(CatalogEntry log, Function<LogImage, T> read) {
    return generations.read(core -> core.logs().readImage(log, read));
  }
}
