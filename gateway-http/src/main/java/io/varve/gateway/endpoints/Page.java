package io.varve.gateway.endpoints;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.HttpData;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.EventJson;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * A page of events.
 *
 * @param body the complete response body
 * @param empty whether the page has no events
 * @param next the cursor for the next page
 * @param head the head at the time of the read
 * @param identity the log's identity
 */
record Page(HttpData body, boolean empty, long next, long head, UUID identity) {

  /** The size limit for a page's events. The first event is always included. */
  static final int MAX_BYTES = 4 << 20;

  /** Reads a page, blocking. Holds the page at most twice, and a few read batches. */
  static Page read(VarveClient client, PullQuery query) {
    ByteString.Output events = ByteString.newOutput(8 << 10);
    long head;
    long last = 0;
    int count = 0;
    boolean more = false;
    try (EventStream stream = client.read(query.read())) {
      head = stream.head();
      for (Event event : stream) {
        byte[] json =
            query.shows(event)
                ? EventJson.write(event).getBytes(StandardCharsets.UTF_8)
                : new byte[0];
        more =
            count == query.limit()
                || (events.size() > 0 && events.size() + json.length > MAX_BYTES);
        if (more) {
          break;
        }
        if (events.size() > 0 && json.length > 0) {
          events.write(',');
        }
        events.write(json, 0, json.length);
        last = event.position();
        count++;
      }
    }
    long next;
    if (more) {
      next = last;
    } else {
      // The scan reached the head, or position 1 if descending.
      next = query.descending() ? 1 : Math.max(head, query.after());
    }
    return of(
        client.logIdentity().orElseThrow(), head, events.toByteString(), count == 0, next, more);
  }

  /** Returns an empty page for an ascending pull that has scanned up to {@code position}. */
  Page lookedAt(long position) {
    return of(
        identity,
        Math.max(head, position),
        ByteString.EMPTY,
        true,
        Math.max(next, position),
        false);
  }

  private static Page of(
      UUID identity, long head, ByteString events, boolean empty, long next, boolean more) {
    ByteString body =
        ByteString.copyFromUtf8(
                "{\"logIdentity\":\"" + identity + "\",\"head\":" + head + ",\"events\":[")
            .concat(events)
            .concat(ByteString.copyFromUtf8("],\"next\":" + next + ",\"more\":" + more + "}"));
    return new Page(HttpData.wrap(body.toByteArray()), empty, next, head, identity);
  }
}
