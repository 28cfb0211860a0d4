package io.varve.client.internal;

import io.varve.client.Erasures.Selection;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.FailedPreconditionException;
import io.varve.client.Filter;
import io.varve.client.IndexStatus;
import io.varve.client.InvalidArgumentException;
import io.varve.client.Paged;
import io.varve.client.ReadOptions;
import io.varve.client.SourceState;
import io.varve.client.VarveClient;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.sources.TimerRecords;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;

/**
 * Reads the events of a selection into an {@link ErasureSink}, in bounded memory. The log never
 * stores the selection, which may be personal.
 */
final class ErasureTargets {
  /** A page costs one read of each source in which it has a key, so pages are large. */
  private static final int PAGE_EVENTS = 32_768;

  /** A selected event, without its payload. */
  private record Target(long position, String source, int bytes) {}

  private final VarveClient client;
  private final ErasureSink steps;
  private final long upToPosition;
  private final PreviewedSelection previewed;
  private final List<Target> page = new ArrayList<>();

  /** By source and key, the newest position in the page. */
  private final Map<String, Map<String, Long>> keys = new HashMap<>();

  private long earlierPagesEnd;

  ErasureTargets(VarveClient client, ErasureSink steps, long upToPosition) {
    this.client = client;
    this.steps = steps;
    this.upToPosition = upToPosition;
    this.previewed = new PreviewedSelection(client, upToPosition);
  }

  /** Makes one pass over the selection. Timers come first, so that they fire no further events. */
  void scan(Selection selection) {
    switch (selection) {
      case Selection.Source source -> {
        if (source.name().getBytes(StandardCharsets.UTF_8).length <= TimerRecords.MAX_OWNER_BYTES) {
          scanSource(TimerRecords.SOURCES + source.name());
        }
        scanSource(source.name());
      }
      case Selection.Prefix prefix -> {
        if (prefix.prefix().isEmpty()) {
          throw new InvalidArgumentException(
              "prefix is empty, and would erase the whole log", "prefix");
        }
        if (prefix.prefix().getBytes(StandardCharsets.UTF_8).length
            <= TimerRecords.MAX_OWNER_BYTES) {
          scanPrefix(TimerRecords.SOURCES + prefix.prefix());
        }
        scanPrefix(prefix.prefix());
      }
      case Selection.Matching matching -> scanMatching(matching.filter());
      case Selection.Positions positions -> scanPositions(new TreeSet<>(positions.positions()));
    }
    steps.flush();
  }

  private void scanPrefix(String prefix) {
    try (Paged<SourceState> all = client.listSources(prefix)) {
      for (SourceState source : all) {
        if (!SystemSource.hasRecords(source.source())) {
          scanSource(source.source());
        }
      }
    }
  }

  private void scanSource(String source) {
    if (SystemSource.hasRecords(source)) {
      throw new InvalidArgumentException(
          "source is a system source, which cannot be erased", "source");
    }
    AtomicLong newestExpired = new AtomicLong();
    read(
        ReadOptions.builder().source(source),
        event -> {
          // Of a timer's records, only those that set it have fields.
          if (!steps.keepsEvents()
              || !TimerRecords.areIn(source)
              || event.type().equals(TimerRecords.SET)) {
            steps.add(event.position(), source, event.data().size());
          }
        },
        newestExpired::set);
    // Add this last: its notice declares everything up to the expired events erased.
    if (newestExpired.get() > upToPosition) {
      // That would include events after the bound.
      steps.mayMatchExpired();
    } else if (newestExpired.get() > 0) {
      steps.addWholeSource(source);
    }
  }

  private void scanMatching(Filter filter) {
    if (filter.hasFields()) {
      previewed.requireSameIndexes(indexNames(filter));
    }
    TimerTargets timers = new TimerTargets(client.indexes(), filter, steps);
    read(
        ReadOptions.builder().filter(Filter.types(TimerRecords.SET)),
        timers::add,
        _ -> steps.mayMatchExpired());
    timers.flush();
    Predicate<Event> selected =
        filter.hasFields() ? event -> wasRead(filter, event.position()) : filter::matches;
    read(
        ReadOptions.builder().filter(filter),
        event -> {
          if (!TimerRecords.areIn(event.source())) {
            select(event, selected);
          }
        },
        _ -> steps.mayMatchExpired());
    finishPage(selected);
    if (filter.hasFields()) {
      steps.totals().setUnindexable(timers.unindexable() + unindexableEvents(filter));
    }
  }

  /** Whether the read by field had this position. Only the server knows that for earlier pages. */
  private boolean wasRead(Filter filter, long position) {
    if (position > earlierPagesEnd) {
      return Collections.binarySearch(
              page, new Target(position, "", 0), Comparator.comparingLong(Target::position))
          >= 0;
    }
    // A gap marker may come first.
    ReadOptions first =
        ReadOptions.builder().filter(filter).fromPosition(position).limit(2).tellMissing().build();
    try (EventStream events = client.read(first)) {
      return events.stream().anyMatch(event -> event.position() == position && !event.isMissing());
    }
  }

  private static Set<String> indexNames(Filter filter) {
    Set<String> names = new TreeSet<>();
    filter.anyOf().forEach(item -> item.fields().forEach(field -> names.add(field.index())));
    return names;
  }

  private long unindexableEvents(Filter filter) {
    Set<String> names = indexNames(filter);
    long events = 0;
    for (IndexStatus index : client.indexes().list()) {
      if (index.state() == IndexStatus.State.READY && names.remove(index.name())) {
        events += index.unindexableEvents();
      }
    }
    if (!names.isEmpty()) {
      throw new FailedPreconditionException("indexes were dropped during the erasure: " + names);
    }
    return events;
  }

  private void scanPositions(SortedSet<Long> positions) {
    Predicate<Event> selected = event -> positions.contains(event.position());
    for (long position : positions) {
      read(
          ReadOptions.builder().fromPosition(position).limit(1),
          event -> {
            previewed.requireNotFired(event);
            select(event, selected);
          },
          _ -> {
            steps.mayMatchExpired();
            scanTimerThatFired(position);
          });
    }
    finishPage(selected);
  }

  /** A timer's records can outlive its expired event, and have a copy of it. */
  private void scanTimerThatFired(long position) {
    read(
        ReadOptions.builder().fromPosition(Math.max(1, position - 1)).limit(1),
        record -> {
          if (record.position() == position - 1 && record.type().equals(TimerRecords.FIRED)) {
            if (steps.keepsEvents()) {
              addSetRecord(record);
            } else {
              steps.add(record.position(), record.source(), 0);
            }
          }
        },
        _ -> {});
  }

  private void addSetRecord(Event fired) {
    ReadOptions newestFirst =
        ReadOptions.builder().source(fired.source()).backward().tellMissing().build();
    try (EventStream records = client.read(newestFirst)) {
      records.stream()
          .filter(
              record -> record.position() < fired.position() && record.key().equals(fired.key()))
          .findFirst()
          .ifPresent(set -> steps.add(set.position(), set.source(), set.data().size()));
    }
  }

  private void select(Event event, Predicate<Event> selected) {
    page.add(new Target(event.position(), event.source(), event.data().size()));
    if (!event.key().isEmpty() && !steps.keepsEvents()) {
      keys.computeIfAbsent(event.source(), any -> new HashMap<>())
          .put(event.key(), event.position());
    }
    if (page.size() == PAGE_EVENTS) {
      finishPage(selected);
      earlierPagesEnd = event.position();
    }
  }

  /** Erases a key's newest event last, so that a rerun can still find the older ones through it. */
  private void finishPage(Predicate<Event> selected) {
    keys.forEach((source, newest) -> addOlderOfKeys(source, newest, selected));
    page.forEach(target -> steps.add(target.position, target.source, target.bytes));
    keys.clear();
    page.clear();
  }

  /** Adds the older events of erased keys, or a replay would bring back an old value. */
  private void addOlderOfKeys(String source, Map<String, Long> newest, Predicate<Event> selected) {
    AtomicBoolean passedNewest = new AtomicBoolean();
    read(
        ReadOptions.builder().source(source).backward(),
        event -> {
          if (event.position() > newest.getOrDefault(event.key(), 0L)) {
            newest.remove(event.key());
          } else if (selected.test(event)) {
            passedNewest.set(true);
          } else {
            steps.add(event.position(), source, event.data().size());
          }
        },
        _ -> {
          if (passedNewest.get()) {
            steps.mayMatchExpired();
          }
        });
  }

  /** Skips the events after the bound. {@code onExpired} gets each gap marker's position. */
  private void read(
      ReadOptions.Builder options, Consumer<Event> onErasable, LongConsumer onExpired) {
    try (EventStream events = client.read(options.tellMissing().build())) {
      for (Event event : events) {
        if (event.isMissing()) {
          onExpired.accept(event.position());
        } else if (event.position() <= upToPosition
            && !SystemType.isSystem(event.type())
            && !SystemSource.hasRecords(event.source())) {
          onErasable.accept(event);
        }
      }
    }
  }
}
