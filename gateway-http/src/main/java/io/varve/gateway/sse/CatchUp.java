package io.varve.gateway.sse;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Reads a stream's backlog one page at a time. Blocks. */
final class CatchUp {

  /** The maximum number of events per read. */
  private static final int MAX_EVENTS = 1_024;

  /** The initial estimate of an event's size. */
  static final int TYPICAL_BYTES = 512;

  private CatchUp() {}

  /**
   * A page of the backlog.
   *
   * @param frames the events, in order
   * @param upTo the page holds every selected event from the read's start up to this position
   */
  record Page(List<Frame> frames, long upTo) {}

  /**
   * Reads the next page.
   *
   * @param after the exclusive start position
   * @param atLeast the position that the serving node must have applied
   * @param bytes the page's size limit; the first event is always included
   * @param typicalBytes the estimated event size, used to request only as many events as fit,
   *     because discarded events waste the node's time and shared bandwidth
   */
  static Page read(
      VarveClient client,
      List<ReadOptions.Builder> reads,
      long after,
      long atLeast,
      int bytes,
      int typicalBytes) {
    int limit = Math.max(1, Math.min(MAX_EVENTS, bytes / Math.max(1, typicalBytes)));
    List<Frame> frames = new ArrayList<>();
    // The position that all reads so far have reached. Later reads can stop there.
    long upTo = Long.MAX_VALUE;
    for (ReadOptions.Builder options : reads) {
      upTo = read(client, options.limit(limit), after, upTo, atLeast, bytes, frames);
      upTo = trim(frames, upTo, bytes);
    }
    return new Page(frames, upTo);
  }

  /**
   * Sorts the frames, and drops those beyond a position or a size. Returns up to where they are
   * complete.
   */
  private static long trim(List<Frame> frames, long upTo, int bytes) {
    frames.removeIf(frame -> frame.position() > upTo);
    frames.sort(Comparator.comparingLong(Frame::position));
    long size = 0;
    for (int i = 0; i < frames.size(); i++) {
      size += frames.get(i).size();
      // Gap markers of several reads can have one position.
      if (i > 0 && size > bytes && frames.get(i).position() > frames.get(i - 1).position()) {
        frames.subList(i, frames.size()).clear();
        return frames.get(i - 1).position();
      }
    }
    return upTo;
  }

  private static long read(
      VarveClient client,
      ReadOptions.Builder options,
      long after,
      long until,
      long atLeast,
      int bytes,
      List<Frame> frames) {
    ReadOptions asked =
        options
            .fromPosition(after + 1)
            .consistency(atLeast > 0 ? ReadConsistency.atLeast(atLeast) : ReadConsistency.local())
            .build();
    long count = 0;
    int size = 0;
    long last = after;
    try (EventStream events = client.read(asked)) {
      for (Event event : events) {
        if (event.position() > until) {
          return until;
        }
        Frame frame = Frame.of(event);
        if (size > 0 && size + frame.size() > bytes) {
          return last;
        }
        frames.add(frame);
        last = event.position();
        count++;
        size += frame.size();
      }
      return Math.min(until, count < asked.limit() ? Math.max(events.head(), last) : last);
    }
  }
}
