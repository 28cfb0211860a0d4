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
import io.varve.statemachine.LogGoneException;
import java.util.function.BiPredicate;
import java.util.function.Function;

/** Serves the reads in a batch that local state can answer without waiting. */
final class BatchReads {
  private static final int MAX_READS = 256;

  /** After this many event bytes, a batch's remaining reads go unanswered. */
  private static final long MAX_BYTES = 1 << 20;

  /** A filter can search for milliseconds without a match, so further ones go unanswered. */
  private static final int MAX_FILTERS = 32;

  private final Function<String, ServedLog> logs;
  private final Selections selections;
  private final HistoryCache histories;
  private final ReadLimits options;

  BatchReads(
      Function<String, ServedLog> logs,
      Selections selections,
      HistoryCache histories,
      ReadLimits options) {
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
          bytes += answer(read, logs.apply(name), answer);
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
      return read(read, log, answer);
    }
    return 0;
  }

  /** Sets the answer to the read's first page, if that will do. Returns the size of that page. */
  private int read(SmallRead read, ServedLog log, SmallAnswer.Builder answer) {
    ReadRange range = ReadRange.of(read.getEvents(), selections);
    ReadPages pages = new ReadPages(range, log, histories, options);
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
