package io.varve.statemachine.audit;

import io.varve.sources.SystemSource;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.StoreContents.EventRow;
import io.varve.statemachine.store.StoreContents.PostingRow;
import io.varve.statemachine.store.StoreContents.SequenceRow;
import io.varve.statemachine.store.StoreContents.VersionRow;
import io.varve.statemachine.store.codec.EncodedEvents;
import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.index.Gap;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;

/** Scans each index, checks its structure, and passes its entries to the {@link CrossCheck}. */
final class IndexAudit {

  private final StoreContents contents;
  private final CrossCheck crossCheck;
  private final AuditProblems problems;
  private final long head;
  private final RemovalTotals gone;

  IndexAudit(
      StoreContents contents,
      CrossCheck crossCheck,
      AuditProblems problems,
      long head,
      RemovalTotals gone) {
    this.gone = gone;
    this.contents = contents;
    this.crossCheck = crossCheck;
    this.problems = problems;
    this.head = head;
  }

  /** Checks that no version of a source is missing. */
  Lists versions() {
    Lists lists = new Lists("by_source", false);
    contents.forEachVersion(row -> audit(row, lists), (source, gap) -> audit(source, gap, lists));
    return lists;
  }

  private void audit(long source, Gap gap, Lists lists) {
    long expected = lists.next(source, gap.firstPosition());
    if (gap.firstVersion() != expected
        || gap.lastVersion() < expected
        || gap.firstPosition() > gone.newestExpired()
        || contents.event(gap.firstPosition()).isPresent()) {
      problems.add("by_source " + source + ", " + expected + ": no such " + gap + " has expired");
    }
    lists.skipTo(gap.lastVersion());
  }

  private void audit(VersionRow row, Lists lists) {
    long expected = lists.next(row.source(), row.position());

    if (row.version() != expected) {
      problems.add(
          "by_source "
              + row.source()
              + ", "
              + expected
              + ": missing, the next version is "
              + row.version());
      lists.skipTo(row.version());
    }
    crossCheck.subtract(row);
  }

  /** Checks the order of the labels' lists. */
  Lists postings() {
    // A restore by 0.3 could cut off all removed events, and leave their label numbers unused.
    boolean restored = contents.sourceNumber(SystemSource.RESTORES.source()) != 0;
    // A field index numbers its labels backward, and deletes them when it is dropped.
    Lists lists =
        new Lists("labels", gone.newest() > 0 || restored || contents.indexes().wereCreated());
    contents.forEachPosting(row -> audit(row, lists));
    return lists;
  }

  private void audit(PostingRow row, Lists lists) {
    lists.next(row.label(), row.position());
    crossCheck.subtract(row);
  }

  /** Checks that exactly the sources with events have numbers, and that these are unique. */
  void sources(Lists lists, long next) {
    Numbers numbers = new Numbers("sources");
    contents.forEachSource(row -> numbers.next("\"" + row.source() + "\"", row.number()));
    numbers.end(lists.count(), next);
  }

  /** Checks that exactly the labels with events have numbers, and that these are unique. */
  void labels(Lists lists, long next) {
    Numbers numbers = new Numbers("names");
    contents.forEachLabel(
        row -> numbers.next(row.label().kind() + " \"" + row.label().value() + "\"", row.number()));
    if (lists.sparse) {
      numbers.endSparse(lists.count(), next);
    } else {
      numbers.end(lists.count(), next);
    }
  }

  void latest() {
    contents.forEachLatest(crossCheck::subtract);
  }

  /** Checks that sequence numbers have gaps only by expiry. */
  long sequences() {
    long[] origin = {0};
    long[] last = {0};
    contents.forEachSequence(row -> {
      if (row.origin() != origin[0]) {
        if (row.origin() != origin[0] + 1 && gone.expired() == 0) {
          problems.add("by_origin " + (origin[0] + 1) + ": no key of this number");
        }
        origin[0] = row.origin();
        last[0] = 0;
      }
      audit(row, last[0] + 1);
      last[0] = row.sequence();
    });
    return gone.expired() == 0 ? origin[0] : Math.max(origin[0], contents.originCount());
  }

  private void audit(SequenceRow row, long expected) {
    if (row.sequence() != expected && gone.expired() == 0) {
      problems.add(
          "by_origin "
              + row.origin()
              + ", "
              + expected
              + ": missing, the next number is "
              + row.sequence());
    }
    crossCheck.subtract(row);
  }

  /**
   * Checks that every origin has a unique number and the correct last sequence number.
   *
   * @param inUse the number of origins with sequence numbers that committed
   */
  void origins(long inUse) {
    Numbers numbers = new Numbers("origins");
    contents.forEachOrigin(row -> {
      String named = "\"" + row.client() + "\", \"" + row.buffer() + "\"";
      numbers.next(named, row.number());
      if ((gone.expired() == 0 && contents.sequence(row.number(), row.last()).isEmpty())
          || contents.sequence(row.number(), row.last() + 1).isPresent()) {
        problems.add("origins " + named + ": " + row.last() + " is not the last committed number");
      }
    });
    numbers.end(inUse, inUse + 1);
    if (contents.originCount() != inUse) {
      problems.add(
          "origins: " + contents.originCount() + " are counted, " + inUse + " have numbers");
    }
  }

  /** Checks that each row covers the existing events of one append, and has their digest. */
  void appends() {
    EncodedEvents encoded = new EncodedEvents();
    long[] covered = {0};
    contents.forEachAppend(row -> {
      String at = "appends " + row.firstPosition() + ": ";
      if (row.firstPosition() <= covered[0]) {
        problems.add(at + "begins within the append that ends at " + covered[0]);
      }
      if (row.count() < 1 || row.lastPosition() > head) {
        problems.add(at + row.count() + " events, the head is " + head);
      } else {
        covered[0] = row.lastPosition();
        if (contents.storedFirstPosition(row).orElse(Long.MAX_VALUE) < row.firstPosition()) {
          problems.add(at + "its id is not found");
        }
        audit(row, at, encoded);
      }
    });
  }

  private void audit(AppendRow row, String at, EncodedEvents encoded) {
    List<StoredEvent> events = new ArrayList<>();
    for (long position = row.firstPosition(); position <= row.lastPosition(); position++) {
      contents.nextEvent(position).map(EventRow::event).ifPresent(events::add);
    }
    if (row.isUncompared()
        && (events.size() < row.count() || events.stream().anyMatch(StoredEvent::hasStub))) {
      return;
    }
    if (events.size() != row.count()) {
      problems.add(at + "of its " + row.count() + " events, " + events.size() + " are present");
      return;
    }
    if (events.stream()
        .anyMatch(event -> event.recordedMicros() != events.get(0).recordedMicros())) {
      problems.add(at + "its events have several recorded times");
    }
    encoded.encodeStored(events);
    if (encoded.digestHigh() != row.digestHigh() || encoded.digestLow() != row.digestLow()) {
      problems.add(at + "the digest does not match its events");
    }
  }

  /**
   * Checks a sequence of posting lists: each is ascending, and they are numbered consecutively in
   * the order of their first events.
   */
  final class Lists {
    private final String name;
    private long number;
    private long firstPosition;
    private long count;

    /** Whether lists may have lost their first events, or all. */
    private final boolean sparse;

    private long lastPosition;
    private long keys;

    private Lists(String name, boolean sparse) {
      this.sparse = sparse;
      this.name = name;
    }

    long count() {
      return sparse ? count : number;
    }

    /** Checks the next key, and returns its ordinal in its list, from 1. */
    private long next(long listNumber, long position) {
      if (listNumber != number) {
        count++;
        if (listNumber != number + 1 && !sparse) {
          problems.add(name + " " + (number + 1) + ": no key of this number");
        }
        if (position < firstPosition && !sparse) {
          problems.add(name + " " + listNumber + ": begins before the previous number");
        }
        number = listNumber;
        firstPosition = position;
        keys = 0;
      } else if (position <= lastPosition) {
        problems.add(name + " " + listNumber + ": position " + position + " is out of order");
      }
      lastPosition = position;
      return ++keys;
    }

    /** Skips ahead, so that a range of missing versions is reported only once. */
    private void skipTo(long version) {
      keys = version;
    }
  }

  /** Checks the numbers assigned to names. */
  private final class Numbers {
    private final String name;
    private final BitSet given = new BitSet();
    private long names;

    Numbers(String name) {
      this.name = name;
    }

    void next(String named, long number) {
      names++;
      if (number < 1 || number > Integer.MAX_VALUE) {
        problems.add(name + " " + named + ": invalid number " + number);
      } else if (given.get((int) number)) {
        problems.add(name + " " + named + ": duplicate number " + number);
      } else {
        given.set((int) number);
      }
    }

    /** Like {@link #end}, but allows numbers that were deleted with their events. */
    void endSparse(long inUse, long next) {
      if (names != inUse || given.length() > next) {
        problems.add(
            name
                + ": "
                + names
                + " names with numbers below "
                + given.length()
                + ", but "
                + inUse
                + " numbers below "
                + next
                + " have events");
      }
    }

    /**
     * Checks the totals.
     *
     * @param inUse how many numbers have keys
     * @param next the next unused number, according to {@code meta}
     */
    void end(long inUse, long next) {
      if (names != inUse || given.length() > inUse + 1) {
        problems.add(
            String.format(
                Locale.ROOT,
                "%s: %d names with numbers up to %d, but %d numbers have events",
                name,
                names,
                Math.max(0, given.length() - 1),
                inUse));
      }
      if (next != inUse + 1) {
        problems.add("meta: the next number of " + name + " is " + next + ", not " + (inUse + 1));
      }
    }
  }
}
