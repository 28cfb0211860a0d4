package io.varve.client.internal;

import com.google.protobuf.ByteString;
import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.Indexes;
import io.varve.client.NewEvent;
import io.varve.client.internal.transport.Convert;
import io.varve.sources.TimerRecords;
import java.util.ArrayList;
import java.util.List;

/**
 * Selects for erasure the timers, pending or finished, whose events match a filter. No index lists
 * their labels or fields, so they are matched in batches.
 */
final class TimerTargets {
  private final Indexes indexes;
  private final Filter filter;
  private final ErasureSink steps;
  private final List<Event> records = new ArrayList<>();
  private final List<NewEvent> events = new ArrayList<>();
  private int bytes;
  private long unindexable;

  TimerTargets(Indexes indexes, Filter filter, ErasureSink steps) {
    this.indexes = indexes;
    this.filter = filter;
    this.steps = steps;
  }

  void add(Event record) {
    TimerRecords.parse(ByteString.copyFrom(record.data().asByteBuffer()))
        .ifPresent(timer -> {
          records.add(record);
          events.add(Convert.newEvent(TimerRecords.fired(timer)));
          bytes += record.data().size();
        });
    if (records.size() == FieldMatcher.BATCH_EVENTS || bytes >= FieldMatcher.BATCH_BYTES) {
      flush();
    }
  }

  void flush() {
    Indexes.Matches matches = indexes.match(filter, events);
    for (int i : matches.matching()) {
      Event record = records.get(i);
      steps.add(record.position(), record.source(), record.data().size());
    }
    unindexable += matches.unindexable().size();
    records.clear();
    events.clear();
    bytes = 0;
  }

  long unindexable() {
    return unindexable;
  }
}
