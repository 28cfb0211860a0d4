package io.varve.node.read;

import com.google.protobuf.ByteString;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.GetSourceRequest;
import io.varve.proto.v1.ReadBatchRequest;
import io.varve.proto.v1.ReadBatchResponse;
import io.varve.proto.v1.ReadConsistency;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.SmallAnswer;
import io.varve.proto.v1.SmallRead;
import io.varve.statemachine.IndexNotReadyException;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogGoneException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.BiPredicate;

/** Serves the reads in a batch that local state can answer without waiting. */
final class BatchReads {
  private static final int MAX_READS = 256;

  /** After this many event bytes, a batch's remaining reads go unanswered. */
  private static final long MAX_BYTES = 1 << 20;

  /** A filter can search for milliseconds without a match, so further ones go unanswered. */
  private static final int MAX_FILTERS = 32;

  /** A larger response is worth a worker, and would hold up the other calls of a network thread. */
  private static final int MAX_BYTES_FROM_MEMORY = 128 << 10;

  private final ServedLogs logs;
  private final Selections selections;
  private final HistoryCache histories;
  private final ReadLimits options;

  BatchReads(ServedLogs logs, Selections selections, HistoryCache histories, ReadLimits options) {
    this.histories = histories;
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

  /** Serves a small batch of cache hits without reading the store; empty for any other batch. */
  Optional<ReadBatchResponse> answerFromMemory(ReadBatchRequest batch) {
    try {
      return answerIfAllInMemory(batch);
    } catch (ErrorException | LogClosedException refused) {
      return Optional.empty(); // The usual path reports it.
    }
  }

  private Optional<ReadBatchResponse> answerIfAllInMemory(ReadBatchRequest batch) {
    List<ReadPages> found = new ArrayList<>();
    int bytes = 0;
    for (SmallRead read : batch.getReadsList()) {
      ReadPages pages = prepare(read.getEvents()).orElse(null);
      OptionalInt size = pages == null ? OptionalInt.empty() : pages.findInMemory();
      bytes += size.orElse(0);
      if (size.isEmpty()
          || bytes > MAX_BYTES_FROM_MEMORY
          || Long.compareUnsigned(consistency(read).getAtLeast(), pages.head()) > 0) {
        return Optional.empty();
      }
      found.add(pages);
    }
    ReadBatchResponse.Builder response = ReadBatchResponse.newBuilder();
    for (int i = 0; i < found.size(); i++) {
      var _ = read(batch.getReads(i), found.get(i), response.addAnswersBuilder());
    }
    return Optional.of(response.build());
  }

  /** Empty unless this reads a source, in a log that has been served recently. */
  private Optional<ReadPages> prepare(ReadRequest read) {
    ByteString identity = read.getLogIdentity();
    return read.hasSource()
        ? logs.inMemory(read.getLog())
            .filter(log -> identity.isEmpty() || identity.equals(log.identity().get()))
            .map(log -> pages(read, log))
        : Optional.empty();
  }

  private ReadPages pages(ReadRequest read, ServedLog log) {
    return new ReadPages(ReadRange.of(read, selections), log, histories, options);
  }

  ReadBatchResponse answer(ReadBatchRequest batch, BiPredicate<String, ByteString> isKnown) {
    ReadBatchResponse.Builder response = ReadBatchResponse.newBuilder();
    long bytes = 0;
    int filters = 0;
    for (SmallRead read : batch.getReadsList()) {
      SmallAnswer.Builder answer = SmallAnswer.newBuilder();
      GetSourceRequest source = read.getSource();
      ReadRequest events = read.getEvents();
      String name = read.hasSource() ? source.getLog() : events.getLog();
      try {
        if (bytes < MAX_BYTES
            && (!events.hasFilter() || ++filters <= MAX_FILTERS)
            && isKnown.test(
                name, read.hasSource() ? source.getLogIdentity() : events.getLogIdentity())) {
          bytes += answer(read, logs.get(name), answer);
        }
      } catch (ErrorException | LogGoneException | IndexNotReadyException refused) {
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
    } else if (read.hasEvents()) {
      return read(read, pages(read.getEvents(), log), answer);
    }
    return 0;
  }

  /** Sets the answer to the read's first page, if that will do. Returns the size of that page. */
  private static int read(SmallRead read, ReadPages pages, SmallAnswer.Builder answer) {
    try (CursorSlot cursor = new CursorSlot()) {
      ReadResponse page = pages.next(cursor).orElseThrow();
      // A filter's gap marker covers later gaps too, which a second call would report again.
      // Nor would a second call notice that an index was replaced.
      boolean resumable =
          !(read.getEvents().hasFilter() && pages.sentGapMarker())
              && !read.getEvents().getFilter().hasWithFields();
      if (pages.isExhausted() || (read.getFirstPage() && resumable)) {
        answer.setEvents(page).setMore(!pages.isExhausted());
      }
      return page.getSerializedSize();
    }
  }
}
