package io.varve.client.internal;

import io.varve.client.Erasures.Selection;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.InvalidArgumentException;
import io.varve.client.Paged;
import io.varve.client.ReadOptions;
import io.varve.client.SourceState;
import io.varve.client.VarveClient;
import io.varve.sources.OwnSource;
import io.varve.sources.OwnType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.LongStream;

/**
 * The events that a selection to erase comes to, found by reading. The log never learns the
 * selection, which may be personal.
 */
final class Doomed {
  private final VarveClient client;
  private final LongStream.Builder found = LongStream.builder();
  private final SortedSet<String> sources = new TreeSet<>();
  private final List<String> wholeSources = new ArrayList<>();

  /** By source, the keys of the selected events. */
  private final Map<String, Set<String>> keys = new HashMap<>();

  private long[] positions = {};
  private long largestBytes;

  private Doomed(VarveClient client) {
    this.client = client;
  }

  static Doomed find(VarveClient client, Selection selection) {
    Doomed doomed = new Doomed(client);
    if (selection instanceof Selection.Source source) {
      doomed.addWhole(source.name());
    } else if (selection instanceof Selection.Prefix prefix) {
      doomed.addUnder(prefix.prefix());
    } else if (selection instanceof Selection.Matching matching) {
      doomed.read(ReadOptions.builder().filter(matching.filter()), doomed::addWithKey);
    } else {
      ((Selection.Positions) selection).positions().forEach(doomed::addAt);
    }
    doomed.addOlderOfKeys();
    return doomed;
  }

  /** Rising. */
  long[] positions() {
    return positions;
  }

  SortedSet<String> sources() {
    return sources;
  }

  /** Those of which everything is meant. */
  List<String> wholeSources() {
    return wholeSources;
  }

  /** How large the largest payload is. */
  long largestBytes() {
    return largestBytes;
  }

  private void addUnder(String prefix) {
    if (prefix.isEmpty()) {
      throw new InvalidArgumentException(
          "prefix is empty, and would erase the whole log", "prefix");
    }
    try (Paged<SourceState> all = client.listSources(prefix)) {
      for (SourceState source : all) {
        if (!OwnSource.hasRecords(source.source())) {
          addWhole(source.source());
        }
      }
    }
  }

  private void addWhole(String source) {
    if (OwnSource.hasRecords(source)) {
      throw new InvalidArgumentException(
          "source is one of Varve's own, which cannot be erased", "source");
    }
    wholeSources.add(source);
    read(ReadOptions.builder().source(source), this::add);
  }

  /** The node says what is wrong with a position, and passes over one that is gone. */
  private void addAt(long position) {
    found.add(position);
    if (position > 0) {
      read(ReadOptions.builder().fromPosition(position).limit(1), this::addWithKey);
    }
  }

  private void add(Event event) {
    found.add(event.position());
    sources.add(event.source());
    largestBytes = Math.max(largestBytes, event.data().size());
  }

  private void addWithKey(Event event) {
    add(event);
    if (!event.key().isEmpty()) {
      keys.computeIfAbsent(event.source(), any -> new HashSet<>()).add(event.key());
    }
  }

  /** Otherwise a replay would show an older value of a key that has none. */
  private void addOlderOfKeys() {
    long[] selected = found.build().sorted().toArray();
    LongStream.Builder older = LongStream.builder();
    keys.forEach(
        (source, wanted) -> {
          Map<String, Boolean> newestGoes = new HashMap<>();
          read(
              ReadOptions.builder().source(source).backward(),
              event -> {
                if (wanted.contains(event.key())
                    && newestGoes.computeIfAbsent(
                        event.key(), any -> Arrays.binarySearch(selected, event.position()) >= 0)) {
                  older.add(event.position());
                }
              });
        });
    positions =
        LongStream.concat(LongStream.of(selected), older.build()).sorted().distinct().toArray();
  }

  private void read(ReadOptions.Builder options, Consumer<Event> action) {
    try (EventStream events = client.read(options.tellMissing().build())) {
      for (Event event : events) {
        if (!OwnType.isOwn(event.type()) && !OwnSource.hasRecords(event.source())) {
          action.accept(event);
        }
      }
    }
  }
}
