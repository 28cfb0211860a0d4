package io.varve.pekko;

import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** Reads several tags of another journal as one sequence, in the order of their offsets. */
final class TagMerge {
  private record Cursor(String tag, OtherJournal.Entry next, Iterator<OtherJournal.Entry> rest) {}

  private static final Comparator<Cursor> ORDER =
      Comparator.comparing((Cursor cursor) -> cursor.next().offset(), CopyRecord::compare)
          .thenComparing(cursor -> cursor.next().persistenceId())
          .thenComparingLong(cursor -> cursor.next().sequenceNr());

  private TagMerge() {}

  /** Visits each event once, with those of the tags that it has. */
  static void forEach(
      OtherJournal journal,
      List<String> tags,
      BiConsumer<OtherJournal.Entry, Set<String>> visitor) {
    List<Stream<OtherJournal.Entry>> streams = tags.stream().map(journal::eventsByTag).toList();
    try {
      Queue<Cursor> cursors = new PriorityQueue<>(ORDER);
      for (int i = 0; i < tags.size(); i++) {
        advance(cursors, tags.get(i), streams.get(i).iterator());
      }
      while (!cursors.isEmpty()) {
        Cursor first = cursors.element();
        Set<String> ofEvent = new TreeSet<>();
        while (!cursors.isEmpty() && ORDER.compare(first, cursors.element()) == 0) {
          Cursor same = cursors.remove();
          ofEvent.add(same.tag());
          advance(cursors, same.tag(), same.rest());
        }
        visitor.accept(first.next(), ofEvent);
      }
    } finally {
      streams.forEach(Stream::close);
    }
  }

  private static void advance(
      Queue<Cursor> cursors, String tag, Iterator<OtherJournal.Entry> events) {
    try {
      if (events.hasNext()) {
        cursors.add(new Cursor(tag, events.next(), events));
      }
    } catch (RuntimeException e) {
      throw new IllegalStateException("cannot read the events with the tag " + tag + ": " + e, e);
    }
  }
}
