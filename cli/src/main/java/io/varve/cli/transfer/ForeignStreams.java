package io.varve.cli.transfer;

import io.varve.cli.text.Counts;
import io.varve.cli.transfer.formats.Entries;
import io.varve.cli.transfer.formats.Entry;
import io.varve.cli.transfer.formats.EntryException;
import io.varve.cli.transfer.formats.FileFormatException;
import io.varve.cli.transfer.formats.ForeignRecord;
import io.varve.client.NewEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Checks that another store's export has each stream's events once and in order, and leaves out
 * those that the store had deleted. A deletion follows its events, so that takes a pass of its own.
 * Not thread-safe.
 */
final class ForeignStreams {
  /** A file without a foreign record among its first entries is not checked further. */
  private static final int SAMPLED = 100;

  // The first character of a counter's name.
  private static final String LAST_VERSION = "v";
  private static final String FIRST_KEPT = "k";
  private static final String MAX_COUNT = "c";

  private final MappedCounters counters = new MappedCounters();
  private final Predicate<NewEvent> isInLog;
  private Optional<Entry> lastEvent = Optional.empty();
  private boolean scanned;
  private boolean foreign;
  private boolean hasDeletions;
  private long deleted;
  private String withMaxAge = "";
  private String withoutEvents = "";

  /** {@code isInLog} tests whether another import has already stored an event. */
  ForeignStreams(Predicate<NewEvent> isInLog) {
    this.isInLog = isInLog;
  }

  /**
   * Reads a file ahead of its import.
   *
   * @throws IOException if it is unreadable, out of order or overlaps another import
   */
  void scan(Entries entries) throws IOException {
    scanned = true;
    Optional<Entry> entry = next(entries);
    while (entry.isPresent() && isChecked(entry.get())) {
      check(entry.get());
      entry = next(entries);
    }
    if (lastEvent.isPresent()) {
      refuseIfInLog(lastEvent.get());
    }
  }

  boolean hasDeletions() {
    return hasDeletions;
  }

  /** For other files the import reports this itself, after the earlier entries have committed. */
  private Optional<Entry> next(Entries entries) throws IOException {
    try {
      return entries.next();
    } catch (IOException e) {
      if (foreign) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /**
   * Returns the entries with voids for deleted events. If they were not scanned, checks them too.
   */
  Entries filter(Entries entries) {
    return new Entries() {
      @Override
      public Optional<Entry> next() throws IOException {
        Optional<Entry> entry = entries.next();
        if (entry.isPresent() && !scanned && isChecked(entry.get())) {
          check(entry.get());
        }
        return entry.isPresent() && isDeleted(entry.get())
            ? Optional.of(Entry.nothing(entry.get().number(), entry.get().place()))
            : entry;
      }

      @Override
      public String noun() {
        return entries.noun();
      }
    };
  }

  List<String> remarks() {
    List<String> remarks = new ArrayList<>();
    if (deleted > 0) {
      remarks.add(
          "Skipped "
              + Counts.of(deleted, "event")
              + " that the old store had deleted or truncated.");
    }
    if (!withMaxAge.isEmpty()) {
      remarks.add(
          "Warning: streams such as '"
              + withMaxAge
              + "' have a $maxAge, which is not applied: their expired events are included.");
    }
    if (!withoutEvents.isEmpty()) {
      remarks.add(
          "Warning: the file deletes streams such as '"
              + withoutEvents
              + "' without having their events. What other imports have stored is not deleted.");
    }
    return remarks;
  }

  private boolean isChecked(Entry entry) {
    return foreign || entry.number() <= SAMPLED;
  }

  private void check(Entry entry) throws IOException {
    ForeignRecord record = read(entry).orElse(null);
    foreign |= record != null;
    if (record instanceof ForeignRecord.Version version) {
      long last = counters.getOrDefault(LAST_VERSION + version.stream(), -1);
      if (version.number() <= last) {
        throw new InconsistentExportException(
            "%s: event %d of '%s' follows event %d: export each event once, oldest first"
                .formatted(entry.place(), version.number(), version.stream(), last));
      }
      if (lastEvent.isEmpty()) {
        refuseIfInLog(entry);
      }
      lastEvent = Optional.of(entry);
      counters.put(LAST_VERSION + version.stream(), version.number());
    } else if (record instanceof ForeignRecord.Retention retention) {
      boolean deletes = retention.firstKept() > 0 || retention.maxCount() > 0;
      if (deletes && !scanned) {
        throw new InconsistentExportException(
            "%s: this deletes events of '%s', which is only supported for a regular file"
                .formatted(entry.place(), retention.stream()));
      }
      hasDeletions |= deletes;
      withMaxAge = retention.hasMaxAge() ? retention.stream() : withMaxAge;
      long last = counters.getOrDefault(LAST_VERSION + retention.stream(), -1);
      withoutEvents = retention.firstKept() > 0 && last < 0 ? retention.stream() : withoutEvents;
      // An append revives a soft-deleted stream before its metadata says so.
      boolean soft = retention.firstKept() == Long.MAX_VALUE && last >= 0;
      counters.put(FIRST_KEPT + retention.stream(), soft ? last + 1 : retention.firstKept());
      counters.put(MAX_COUNT + retention.stream(), retention.maxCount());
    }
  }

  /** An export that overlaps an imported one begins or ends within it, unless it contains it. */
  private void refuseIfInLog(Entry entry) throws IOException {
    Optional<NewEvent> event;
    try {
      event = entry.content().event();
    } catch (EntryException e) {
      return;
    }
    // Without an id or a time, different events can be equal.
    if (event
        .filter(it -> !it.id().isEmpty() || it.occurred().isPresent())
        .filter(isInLog)
        .isPresent()) {
      throw refused(
          entry,
          "this event is already in the log: export only newer events, or extend the earlier file"
              + " and import it with its --as");
    }
  }

  private boolean isDeleted(Entry entry) throws IOException {
    if (hasDeletions && read(entry).orElse(null) instanceof ForeignRecord.Version version) {
      String stream = version.stream();
      long maxCount = counters.getOrDefault(MAX_COUNT + stream, 0);
      if (version.number() < counters.getOrDefault(FIRST_KEPT + stream, 0)
          || (maxCount > 0
              && version.number() <= counters.getOrDefault(LAST_VERSION + stream, 0) - maxCount)) {
        deleted++;
        return true;
      }
    }
    return false;
  }

  /** Invalid entries are left to the import, which reports or skips them. */
  private Optional<ForeignRecord> read(Entry entry) throws IOException {
    try {
      return entry.content().foreign();
    } catch (EntryException e) {
      if (foreign && e.isAmbiguous()) {
        throw refused(entry, String.valueOf(e.getMessage()));
      }
      return Optional.empty();
    }
  }

  private static IOException refused(Entry entry, String why) {
    return new FileFormatException(entry.place() + ": " + why);
  }
}
