package io.varve.node.read;

import com.google.protobuf.ByteString;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Events;
import io.varve.proto.v1.GetSourceRequest;
import io.varve.proto.v1.ReadBatchRequest;
import io.varve.proto.v1.ReadBatchResponse;
import io.varve.proto.v1.ReadConsistency;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.SmallAnswer;
import io.varve.proto.v1.SmallRead;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/** Answers those reads of a batch that can be answered at once from what is applied here. */
final class BatchReads {
  private static final int MAX_READS = 256;

  /** A batch is given no further answer once so many bytes of events were read for it. */
  private static final long MAX_BYTES = 1 << 20;

  private final LogReader reader;
  private final Selections selections;
  private final PointReads points;
  private final Supplier<ByteString> logIdentity;
  private final ReadOptions options;

  BatchReads(
      LogReader reader,
      Selections selections,
      PointReads points,
      Supplier<ByteString> logIdentity,
      ReadOptions options) {
    this.reader = reader;
    this.selections = selections;
    this.points = points;
    this.logIdentity = logIdentity;
    this.options = options;
  }

  /** What a batch waits for: a read index if any of its reads needs one. Refuses one too long. */
  static ReadConsistency consistency(ReadBatchRequest batch) {
    if (batch.getReadsCount() > MAX_READS) {
      throw new ErrorException(
          Errors.invalid(
              "reads",
              "reads has " + batch.getReadsCount() + " entries; the limit is " + MAX_READS));
    }
    return ReadConsistency.newBuilder()
        .setLocal(batch.getReadsList().stream().allMatch(read -> consistency(read).getLocal()))
        .build();
  }

  private static ReadConsistency consistency(SmallRead read) {
    return read.hasSource() ? read.getSource().getConsistency() : read.getEvents().getConsistency();
  }

  ReadBatchResponse answer(ReadBatchRequest batch, BiPredicate<String, ByteString> isThisLog) {
    ReadBatchResponse.Builder response = ReadBatchResponse.newBuilder();
    long head = reader.head();
    long bytes = 0;
    for (SmallRead read : batch.getReadsList()) {
      SmallAnswer.Builder answer = SmallAnswer.newBuilder();
      if (bytes < MAX_BYTES && Long.compareUnsigned(consistency(read).getAtLeast(), head) <= 0) {
        GetSourceRequest source = read.getSource();
        ReadRequest events = read.getEvents();
        try {
          if (read.hasSource() && isThisLog.test(source.getLog(), source.getLogIdentity())) {
            selections.source(source.getSource());
            answer.setSource(points.source(source.getSource()));
          } else if (read.hasEvents()
              && !events.hasFilter()
              && isThisLog.test(events.getLog(), events.getLogIdentity())) {
            bytes += read(FiniteRead.Range.of(events, selections, reader), answer);
          }
        } catch (ErrorException malformed) {
          // Left unanswered: its own method tells what is wrong.
        }
      }
      response.addAnswers(answer);
    }
    return response.build();
  }

  /** Sets the answer if one message holds it. Returns how many bytes were read. */
  private int read(FiniteRead.Range range, SmallAnswer.Builder answer) {
    EventStream.Batch events = new EventStream.Batch(options.batchEvents(), options.batchBytes());
    try (EventCursor cursor = range.first().get()) {
      while (range.limit() == 0 || events.events().size() < range.limit()) {
        Optional<StoredEvent> next = cursor.next();
        if (next.isEmpty()) {
          break;
        }
        if (events.isFull()) {
          return events.bytes();
        }
        events.add(next.get());
      }
      answer.setEvents(
          ReadResponse.newBuilder()
              .setLogIdentity(logIdentity.get())
              .setHead(cursor.head())
              .setUnknownFields(Events.asField(ReadResponse.EVENTS_FIELD_NUMBER, events.events())));
    }
    return events.bytes();
  }
}
