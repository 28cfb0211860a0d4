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
import io.varve.statemachine.LogGoneException;
import io.varve.statemachine.StoredEvent;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Function;

/** Serves the reads in a batch that local state can answer without waiting. */
final class BatchReads {
  private static final int MAX_READS = 256;

  /** After this many event bytes, a batch's remaining reads go unanswered. */
  private static final long MAX_BYTES = 1 << 20;

  private final Function<String, ServedLog> logs;
  private final Selections selections;
  private final ReadLimits options;

  BatchReads(Function<String, ServedLog> logs, Selections selections, ReadLimits options) {
    this.logs = logs;
    this.selections = selections;
    this.options = options;
  }

  /** Requires a read index if any read in the batch does. Rejects an oversized batch. */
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

  ReadBatchResponse answer(ReadBatchRequest batch, BiPredicate<String, ByteString> isKnown) {
    ReadBatchResponse.Builder response = ReadBatchResponse.newBuilder();
    long bytes = 0;
    for (SmallRead read : batch.getReadsList()) {
      SmallAnswer.Builder answer = SmallAnswer.newBuilder();
      GetSourceRequest source = read.getSource();
      ReadRequest events = read.getEvents();
      String name = read.hasSource() ? source.getLog() : events.getLog();
      try {
        if (bytes < MAX_BYTES
            && isKnown.test(
                name, read.hasSource() ? source.getLogIdentity() : events.getLogIdentity())) {
          bytes += answer(read, logs.apply(name), answer);
        }
      } catch (ErrorException | LogGoneException refused) {
        // Leave it unanswered: the individual RPC will report the error.
      }
      response.addAnswers(answer);
    }
    return response.build();
  }

  /** Sets the answer unless it would have to wait. Returns how many bytes were read. */
  private int answer(SmallRead read, ServedLog log, SmallAnswer.Builder answer) {
    long atLeast = consistency(read).getAtLeast();
    if (atLeast != 0 && Long.compareUnsigned(atLeast, log.reader().head()) > 0) {
      return 0;
    }
    if (read.hasSource()) {
      selections.source(read.getSource().getSource());
      answer.setSource(log.points().source(read.getSource().getSource()));
    } else if (read.hasEvents() && !read.getEvents().hasFilter()) {
      return read(FiniteRead.Range.of(read.getEvents(), selections, log.reader()), log, answer);
    }
    return 0;
  }

  /** Sets the answer if one message holds it. Returns how many bytes were read. */
  private int read(FiniteRead.Range range, ServedLog log, SmallAnswer.Builder answer) {
    ServerStream.Batch events =
        new ServerStream.Batch(options.batchEvents(), options.batchBytes(), range.tellsMissing());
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
              .setLogIdentity(log.identity().get())
              .setHead(cursor.head())
              .setUnknownFields(Events.asField(ReadResponse.EVENTS_FIELD_NUMBER, events.events())));
    }
    return events.bytes();
  }
}
