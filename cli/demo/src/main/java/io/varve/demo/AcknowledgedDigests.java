package io.varve.demo;

import static io.varve.demo.StepFailedException.check;

import io.varve.client.AppendResult.Appended;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Records the digest of every acknowledged event by position, so that the demo can check each
 * node's log against it. Thread-safe.
 */
final class AcknowledgedDigests {
  private final long before;
  private final Map<Long, byte[]> digests = new ConcurrentHashMap<>();

  /** Tracks the events after position {@code before}. */
  AcknowledgedDigests(long before) {
    this.before = before;
  }

  /** An event count and the digest of those events. */
  record Content(long count, String digest) {}

  /** The digests of events that are about to be appended. */
  static List<byte[]> digests(List<NewEvent> events) {
    EventDigest digest = new EventDigest();
    return events.stream().map(digest::of).toList();
  }

  /** Notes an acknowledged append of the events with these digests. */
  void committed(Appended appended, List<byte[]> events) {
    check(
        appended.lastPosition() - appended.firstPosition() + 1 == events.size(),
        "an append of " + events.size() + " events returned " + appended);
    for (int i = 0; i < events.size(); i++) {
      long position = appended.firstPosition() + i;
      check(
          digests.put(position, events.get(i)) == null,
          "position " + position + " was acknowledged for two appends");
    }
  }

  /** How many events were acknowledged. */
  long size() {
    return digests.size();
  }

  /** Digests the acknowledged events in order, and checks that there are no gaps. */
  Content written() {
    MessageDigest all = EventDigest.sha256();
    long last = before + digests.size();
    for (long position = before + 1; position <= last; position++) {
      byte[] digest = digests.get(position);
      check(digest != null, "the event at position " + position + " was never acknowledged");
      all.update(digest);
    }
    return new Content(digests.size(), HexFormat.of().formatHex(all.digest()));
  }

  /** Digests the events read, and checks each against what was written. */
  Content read(Iterable<Event> events) {
    MessageDigest all = EventDigest.sha256();
    EventDigest one = new EventDigest();
    Map<String, Long> versions = new HashMap<>();
    long position = before;
    for (Event event : events) {
      position++;
      check(
          event.position() == position,
          "expected position " + position + " but read " + event.position());
      Long version = versions.put(event.source(), event.version());
      check(
          version == null ? before > 0 || event.version() == 1 : event.version() == version + 1,
          "source " + event.source() + " went from version " + version + " to " + event.version());
      byte[] digest = one.of(event);
      check(
          Arrays.equals(digest, digests.get(position)),
          "the event at position " + position + " is not the one that was written");
      all.update(digest);
    }
    return new Content(position - before, HexFormat.of().formatHex(all.digest()));
  }
}
